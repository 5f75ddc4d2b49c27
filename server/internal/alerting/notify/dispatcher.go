package notify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify/background"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/notify/transport"
)

const (
	scanInterval = paging.ScanInterval // the resolution of reminders, escalation and fallback
	saveTimeout  = 5 * time.Second     // also the pause after a save that failed
)

// dispatcher connects the alerts, the trackers of the routes, the queue and the senders.
type dispatcher struct {
	*Service
	queue    *queue
	routes   map[string]*activeRoute  // by the ID of the route's context
	channels map[string]*boundContext // by path
	open     map[string]*alerts.Alert
	closed   map[string]*alerts.Alert // retained while users' rights on them may still be checked
	notes    map[model.ContextID][]alerts.Note

	background         *background.Finder
	results            chan result
	work               sync.WaitGroup
	vanished           map[string]vanishing // by the alert's ID
	retagged           coverage             // when retag last ran
	origins            labelOrigins
	decider            *access.Decider     // the authorizer that reauthorize last applied
	usersOfChannel     map[string][]string // the routes and heartbeats that name each channel
	rightsRecordedFrom *access.Decider     // that the authors' last rights were recorded from
	stranded           map[stranded]bool   // as of the latest scan
	unstored           unstored
	scanAt             time.Time
	saveAt             time.Time // when to retry a failed save; zero after a success
	missing            bool      // some alerts that routes have sent are neither open nor known to have ended
}

// result is the end of an attempt, or its handover.
type result struct {
	lane       *lane
	sent       *delivery
	handedOver bool // a further result follows
	answer     string
	refused    *failure
}

// record passes a result to the queue.
func (d *dispatcher) record(r result) {
	switch now := d.cfg.Now(); {
	case r.handedOver:
		d.queue.handOver(r.lane, now)
	case slices.ContainsFunc(r.lane.unconfirmed, func(h *handover) bool { return h.sent == r.sent }):
		d.queue.confirmed(r.lane, r.sent, r.answer, r.refused, now)
	default:
		d.queue.attempted(r.lane, r.answer, r.refused, now)
	}
}

// Run sends notifications until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	d := &dispatcher{
		Service: s, routes: map[string]*activeRoute{}, channels: map[string]*boundContext{}, open: map[string]*alerts.Alert{},
		notes: map[model.ContextID][]alerts.Note{}, results: make(chan result), vanished: map[string]vanishing{},
		closed: map[string]*alerts.Alert{}, stranded: map[stranded]bool{}, background: background.New(&s.cfg.Env),
	}
	d.queue = &queue{journal: journal{}, lanes: map[string]*lane{}, report: d.report, sendCopy: d.sendCopy, cutoff: s.cfg.Cutoff}
	feed := s.cfg.Alerts.SubscribeWithDrills()
	defer feed.Close()
	if err := d.load(context.WithoutCancel(ctx), feed.Next()); err != nil {
		return fmt.Errorf("loading the notification queue: %w", err)
	}

	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		timer.Stop()
		if s.changed.Swap(false) {
			d.reconcile(ctx, true)
		}
		changed := feed.Next()
		d.apply(changed)
		d.fetchBackground(ctx, changed)
		if next := d.step(ctx); !next.IsZero() {
			timer.Reset(min(next.Sub(s.cfg.Now()), scanInterval))
		}
		select {
		case r := <-d.results:
			d.record(r)
		case request := <-s.requests:
			request(d)
		case <-feed.Wake():
		case <-s.wake:
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	d.stop(context.WithoutCancel(ctx))
	return nil
}

// stop waits for the cancelled attempts, and saves those that succeeded anyway.
func (d *dispatcher) stop(ctx context.Context) {
	go func() {
		d.work.Wait()
		close(d.results)
	}()
	for r := range d.results {
		if r.refused == nil {
			d.record(r)
		}
	}
	d.save(ctx, d.cfg.Now())
}

// step does all work that is due, and returns when to run next, or zero if nothing is scheduled.
func (d *dispatcher) step(ctx context.Context) (next time.Time) {
	now := d.cfg.Now()
	sooner := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}

	scan := !now.Before(d.scanAt) || d.scanAt.Sub(now) > scanInterval // or the clock was set back
	if scan {
		d.scanAt = now.Add(scanInterval)
	}

	// Apply changes of rights, and do the periodic checks.
	hasAuthors := d.reviewRemote(ctx)
	if len(d.routes) > 0 {
		d.rememberRights()
		d.reauthorize(ctx, now)
	}
	if scan {
		d.reportUnstored(now)
		d.retag(now)
		d.findStranded(now)
	}
	if scan && d.missing {
		d.closeMissing(now)
	}

	// Queue what the routes have to send.
	for _, r := range d.routes {
		if r.tracker == nil {
			continue
		}
		if scan {
			r.unseenBy = "" // the scan finds them again
			d.watchWay(r, now)
			r.tracker.Scan(now)
		}
		out, due := r.tracker.Flush(now)
		d.enqueue(ctx, r, out, now)
		sooner(due)
	}

	for _, l := range d.queue.lanes {
		d.applyRecipientRules(l, now)
	}
	if scan {
		d.queue.expire(now)
		d.forgetClosed()
	}

	// Store the queue before anything is sent.
	if !now.Before(d.saveAt) || d.saveAt.Sub(now) > saveTimeout {
		d.save(ctx, now)
	}
	for path, l := range d.queue.lanes {
		d.refresh(path, l, now)
		d.start(ctx, l, now)
		if !l.idle() {
			sooner(d.scanAt)
			if l.notBefore.After(now) {
				sooner(l.notBefore)
			}
		}
	}

	followsRights := len(d.routes) > 0 || hasAuthors
	if followsRights || len(d.queue.journal) > 0 || d.changed.Load() {
		sooner(d.scanAt)
	}
	d.publish(now)
	return next
}

// enqueue turns a route's messages into deliveries.
func (d *dispatcher) enqueue(ctx context.Context, r *activeRoute, out []paging.Message, now time.Time) {
	for _, o := range out {
		d.addCurrent(o.Alerts)
		d.refreshChannelDetail(o.Alerts)
		d.addBackground(ctx, r.route, o.Alerts, o.Event)
		next := delivery{Notification: Notification{ID: o.ID, Event: o.Event, Sender: d.cfg.Name, Route: r.route.path, Alerts: o.Alerts, Summary: o.Summary}, Channel: o.Channel}
		if o.Fallback != "" {
			next.Fallback = o.Fallback
			next.FallbackAt = now.Add(r.route.fallbackAfter)
		}
		d.send(next, now)
		r.notifications++
	}
	d.escalate(ctx, r)
}

// fetchBackground starts to fetch what users did before the alerts that routes are about to send.
func (d *dispatcher) fetchBackground(ctx context.Context, changed []alerts.Change) {
	for _, r := range d.routes {
		if r.tracker == nil || r.route.author == nil || d.cfg.Changes == nil {
			continue
		}
		for _, c := range changed {
			e := r.tracker.Entry(c.After.ID)
			if e == nil || e.Phase != paging.PhaseUntold || e.Hiding != paging.Shown {
				continue
			}
			if fetch := d.background.Fetch(ctx, d.cfg.Changes, &e.Alert, r.route.author.Principal); fetch != nil {
				d.work.Go(fetch)
			}
		}
	}
}

// addBackground adds addresses and recent changes, within the rights of a route's author. A route
// without one gets none, since nobody's rights would limit them.
func (d *dispatcher) addBackground(ctx context.Context, r *route, list []Alert, event string) {
	if r.author == nil {
		return
	}
	_, rights := d.authorshipOf(r)
	d.background.Refresh(ctx)
	for i := range list {
		d.background.Add(&list[i], event, background.Reader{Decider: rights, Who: r.author.Principal})
	}
}

// reachesPeople reports whether a target is a user, mail or a chat. An unusable channel does not
// count, so that its notifications go to the fallback at once.
func (d *dispatcher) reachesPeople(channel string) bool {
	if paging.RecipientOf(channel).User != "" {
		return true
	}
	l := d.queue.lanes[channel]
	return l != nil && l.channel != nil && l.channel.merges
}

// isPager reports whether a channel opens an incident for each alert.
func (d *dispatcher) isPager(channel string) bool {
	l := d.queue.lanes[channel]
	usable := l != nil && l.channel != nil
	return usable && l.channel.stateful && l.channel.kind == KindWebhook
}

// escalation is an alert that a route has sent to a step.
type escalation struct{ alert, target string }

// escalate marks own alerts as escalated, which runs their on_escalate. A route has no rights on
// other nodes.
func (d *dispatcher) escalate(ctx context.Context, r *activeRoute) {
	due := r.escalated
	r.escalated = nil
	if len(due) == 0 || !d.mayCommand(r.route) {
		return
	}

	d.work.Go(func() {
		for _, e := range due {
			if a, open := d.cfg.Alerts.Lookup(e.alert); open && len(a.Via) == 0 {
				if err := d.cfg.Alerts.Escalate(ctx, access.Principal{}, a.ID, "sent to "+e.target); err != nil && ctx.Err() == nil {
					d.cfg.Log.Warn("an alert could not be marked as escalated", "alert", a.ID, "error", err)
				}
			}
		}
	})
}

// firing lists the active alerts that routes have sent to a channel, most severe first.
func (d *dispatcher) firing(path string) []Alert {
	var all []Alert
	for _, r := range d.routes {
		if r.tracker != nil {
			all = append(all, r.tracker.Firing(path)...)
		}
	}
	slices.SortFunc(all, func(a, b Alert) int { return compareAlerts(&a, &b) })
	return slices.CompactFunc(all, func(a, b Alert) bool { return a.ID == b.ID })
}

// refresh posts the active alerts to Alertmanager again, when it is time and the queue is empty.
func (d *dispatcher) refresh(path string, l *lane, now time.Time) {
	isAlertmanager := l.channel != nil && l.channel.kind == KindAlertmanager
	if !isAlertmanager || len(l.waiting) > 0 || now.Before(l.refreshAt) {
		return
	}
	l.refreshAt = now.Add(refreshInterval)
	l.refreshes = l.split(d.restrictToRemote(delivery{Notification: Notification{Event: eventReminder, Time: now, Alerts: d.firing(path)}, Channel: path}))
}

// start begins the lane's next attempt in a goroutine, if one is due.
func (d *dispatcher) start(ctx context.Context, l *lane, now time.Time) {
	d.applyRecipientRules(l, now) // a fallback may just have added to it
	next := l.take(now)
	if next == nil {
		return
	}

	d.queue.supersede(l, next)
	channel, n := l.channel, next.Notification
	d.work.Go(func() {
		answer, refused := channel.send(ctx, &n, transport.ConfirmWithin, func() { d.results <- result{lane: l, handedOver: true} })
		d.results <- result{lane: l, sent: next, answer: answer, refused: refused}
	})
}

// report adds a delivery's outcome to the timeline of each of its alerts.
func (d *dispatcher) report(finished *delivery) {
	if finished.Outcome == outcomeDelivered || finished.Outcome == outcomeFailed {
		d.outcomes.WithLabelValues(finished.Outcome).Inc()
	}
	if finished.troubled() {
		d.cfg.Log.Warn("a notification was not delivered", "channel", finished.Channel, "outcome", finished.Outcome, "alerts", len(finished.AlertIDs), "error", finished.Detail)
	}
	if finished.Tenant != "" && finished.Tenant != d.tenantOf(finished.Channel) {
		return // its tenant is gone, and what is at the path now belongs to another
	}
	var owner model.ContextID
	if c := d.channels[finished.Channel]; c != nil {
		owner = c.context.ID
	} else if r := d.routeAt(finished.Route); r != nil {
		owner = r.context.ID
	} else {
		return // both are gone; the node's log has it
	}
	note := d.noteOf(finished)
	for _, id := range finished.AlertIDs {
		note.Alert = id
		d.notes[owner] = append(d.notes[owner], note)
	}
}

func (d *dispatcher) routeAt(path string) *activeRoute {
	for _, r := range d.routes {
		if r.context.Path.String() == path {
			return r
		}
	}
	return nil
}
