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
	"banyan/server/internal/alerting/notify/paging"
)

const (
	scanInterval = paging.ScanInterval // the resolution of reminders, escalation and fallback
	saveTimeout  = 5 * time.Second     // also the pause after a save that failed
)

// dispatcher connects the alerts, the trackers of the routes, the queue and the senders.
type dispatcher struct {
	*Service
	queue    *queue
	routes   map[string]*routed // by the ID of the route's context
	channels map[string]*bound  // by path
	open     map[string]*alerts.Alert
	closed   map[string]*alerts.Alert // while users' rights on them may be asked for
	notes    map[model.ContextID][]alerts.Note

	results    chan result
	work       sync.WaitGroup
	vanished   map[string]vanishing // by the alert's ID
	retagged   coverage
	origins    labelOrigins
	decider    *access.Decider     // that the open alerts were last compared with
	named      map[string][]string // the routes and heartbeats that name each channel
	remembered *access.Decider     // that the authors' last rights were recorded from
	stranded   map[stranded]bool   // as of the latest scan
	unstored   unstored
	scanAt     time.Time
	saveAt     time.Time
	missing    bool // some alerts that routes have sent are neither open nor known to have ended
}

// result is the end of an attempt.
type result struct {
	lane    *lane
	answer  string
	refused *failure
}

// Run sends notifications until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	d := &dispatcher{
		Service: s, routes: map[string]*routed{}, channels: map[string]*bound{}, open: map[string]*alerts.Alert{},
		notes: map[model.ContextID][]alerts.Note{}, results: make(chan result), vanished: map[string]vanishing{},
		closed: map[string]*alerts.Alert{}, stranded: map[stranded]bool{},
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
		d.apply(feed.Next())
		if next := d.step(ctx); !next.IsZero() {
			timer.Reset(min(next.Sub(s.cfg.Now()), scanInterval))
		}
		select {
		case r := <-d.results:
			d.queue.attempted(r.lane, r.answer, r.refused, s.cfg.Now())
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

// stop waits for the attempts, which were cancelled, and saves those that succeeded after all.
func (d *dispatcher) stop(ctx context.Context) {
	go func() {
		d.work.Wait()
		close(d.results)
	}()
	for r := range d.results {
		if r.refused == nil {
			d.queue.attempted(r.lane, r.answer, nil, d.cfg.Now())
		}
	}
	d.save(ctx, d.cfg.Now())
}

// step does what is due, and returns when to look again; zero if nothing depends on time.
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
	hasRemote := d.reviewRemote(ctx)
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
		d.attend(l, now)
	}
	if scan {
		d.queue.expire(now)
		d.forgetClosed()
	}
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
	mayDeliver := len(d.routes) > 0 || hasRemote
	if mayDeliver || len(d.queue.journal) > 0 || d.changed.Load() {
		sooner(d.scanAt)
	}
	d.publish(now)
	return next
}

func (d *dispatcher) enqueue(ctx context.Context, r *routed, out []paging.Message, now time.Time) {
	for _, o := range out {
		d.addCurrent(o.Alerts)
		d.restateReach(o.Alerts)
		next := delivery{Notification: Notification{ID: o.ID, Event: o.Event, Sender: d.cfg.Name, Route: r.route.path, Alerts: o.Alerts, Summary: o.Summary}, Channel: o.Channel}
		if o.Fallback != "" {
			next.Fallback, next.FallbackAt = o.Fallback, now.Add(r.route.fallbackAfter)
		}
		d.send(next, now)
		r.notifications++
	}
	d.escalate(ctx, r)
}

// reachesPeople reports whether a channel is mail or a chat. One that cannot be used does not count,
// so that its notifications go to the fallback at once.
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

// escalate marks own alerts as escalated, which runs their on_escalate. A route has no rights on other nodes.
func (d *dispatcher) escalate(ctx context.Context, r *routed) {
	due := r.escalated
	r.escalated = nil
	if len(due) == 0 || d.outlived(r.route) {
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
	l.refreshes = l.split(d.confined(delivery{Notification: Notification{Event: eventReminder, Time: now, Alerts: d.firing(path)}, Channel: path}))
}

func (d *dispatcher) start(ctx context.Context, l *lane, now time.Time) {
	d.attend(l, now) // a fallback may just have added to it
	next := l.take(now)
	if next == nil {
		return
	}
	channel, n := l.channel, next.Notification
	d.work.Go(func() {
		answer, refused := channel.attempt(ctx, &n)
		d.results <- result{l, answer, refused}
	})
}

// report adds a delivery's outcome to the timeline of each of its alerts.
func (d *dispatcher) report(of *delivery) {
	if of.Outcome == outcomeDelivered || of.Outcome == outcomeFailed {
		d.outcomes.WithLabelValues(of.Outcome).Inc()
	}
	if of.troubled() {
		d.cfg.Log.Warn("a notification was not delivered", "channel", of.Channel, "outcome", of.Outcome, "alerts", len(of.AlertIDs), "error", of.Detail)
	}
	if of.Tenant != "" && of.Tenant != d.tenantOf(of.Channel) {
		return // its tenant is gone, and what is at the path now belongs to another
	}
	var owner model.ContextID
	if c := d.channels[of.Channel]; c != nil {
		owner = c.context.ID
	} else if r := d.routeAt(of.Route); r != nil {
		owner = r.context.ID
	} else {
		return // both are gone; the node's log has it
	}
	note := d.noteOf(of)
	for _, id := range of.AlertIDs {
		note.Alert = id
		d.notes[owner] = append(d.notes[owner], note)
	}
}

func (d *dispatcher) routeAt(path string) *routed {
	for _, r := range d.routes {
		if r.context.Path.String() == path {
			return r
		}
	}
	return nil
}
