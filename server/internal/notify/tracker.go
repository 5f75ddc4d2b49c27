package notify

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"banyan/model"
)

// observed is the current state of an alert: the input of a tracker.
type observed struct {
	Alert
	path, definition model.Path
	severity         model.Severity
	silenced, closed bool
}

// tracked is what one route knows and has sent about one alert. It is stored until the alert
// closes, so that nothing is sent twice after a restart.
type tracked struct {
	Alert  Alert `json:"alert"`
	Held   bool  `json:"held,omitempty"` // silenced, or the route no longer matches
	Closed bool  `json:"closed,omitempty"`
	// Handled means that someone acknowledged the alert before this route could report it.
	Handled bool `json:"handled,omitempty"`
	Done    bool `json:"done,omitempty"` // nothing more will be sent

	First    time.Time `json:"first,omitzero"` // when it was reported as raised
	Last     time.Time `json:"last,omitzero"`  // when the wait for the next reminder began
	Steps    int       `json:"steps,omitempty"`
	AckSent  bool      `json:"ack_sent,omitempty"`
	Channels []string  `json:"channels,omitempty"` // that know of it, and will hear of its end
}

// group collects alerts that have something to report, until it is due.
type group struct {
	waiting map[string]*tracked
	due     time.Time
	last    time.Time
}

// outgoing is what a tracker wants sent.
type outgoing struct {
	channel, fallback, event string
	alerts                   []Alert // most severe first
}

// tracker decides what one route sends, and when. It has no clock, goroutine or storage.
type tracker struct {
	route  *route
	alerts map[string]*tracked
	groups map[string]*group
	dirty  map[string]bool // alerts that changed or were dropped; the caller stores them and clears it
}

func newTracker(r *route) *tracker {
	return &tracker{route: r, alerts: map[string]*tracked{}, groups: map[string]*group{}, dirty: map[string]bool{}}
}

// observe takes the new state of an alert. With adopt, the route is new or was changed: it then
// picks up alerts that still need attention, and not those that are already over or handled.
func (t *tracker) observe(o *observed, adopt bool, now time.Time) {
	a := t.alerts[o.ID]
	if a != nil { // it keeps the tags it was routed by, so that its end is sent even if its context is gone
		routed := *o
		routed.Tags, o = a.Alert.Tags, &routed
	}
	matches := t.route.matches(o)
	var before tracked
	switch {
	case a != nil:
		before = *a
	case !matches:
		return
	default:
		a = &tracked{Done: adopt && !o.Active, Handled: adopt}
		t.alerts[o.ID] = a
	}
	held := o.silenced || !matches
	if a.Held && !held {
		a.Last = now // the end of a suppression must not release a flood of reminders
	}
	if o.AcknowledgedBy == "" {
		a.Handled, a.AckSent = false, false
	}
	a.Alert, a.Held, a.Closed = o.Alert, held, o.closed
	if !reflect.DeepEqual(&before, a) {
		t.dirty[o.ID] = true
	}
	t.review(a, now, t.route.schedule.covers(now))
}

// closeMissing closes the alerts that have closed while this node was down. An own alert closes only
// once it has cleared. Of another node's that is not known, and it is closed only with remote.
func (t *tracker) closeMissing(open func(id string) bool, node string, remote bool) {
	for id, a := range t.alerts {
		if own := a.Alert.Node == node; (own || remote) && !a.Closed && !open(id) {
			a.Closed, a.Alert.Active, t.dirty[id] = true, a.Alert.Active && !own, true
		}
	}
}

// scan finds what has become due with time: reminders, escalations and the start of the schedule.
func (t *tracker) scan(now time.Time) {
	onDuty := t.route.schedule.covers(now)
	for _, a := range t.alerts {
		t.review(a, now, onDuty)
	}
}

// review puts an alert into its group if it has something to report, and drops it once it is over.
func (t *tracker) review(a *tracked, now time.Time, onDuty bool) {
	if t.next(a, now, onDuty) == "" {
		t.settle(a)
		return
	}
	key := t.route.groupKey(&a.Alert)
	g := t.groups[key]
	if g == nil {
		g = &group{waiting: map[string]*tracked{}}
		t.groups[key] = g
	}
	if len(g.waiting) == 0 {
		g.due = now.Add(t.route.groupWait)
		if earliest := g.last.Add(t.route.groupInterval); earliest.After(g.due) {
			g.due = earliest
		}
	}
	g.waiting[a.Alert.ID] = a
}

// settle updates an alert that has nothing to report now.
func (t *tracker) settle(a *tracked) {
	id := a.Alert.ID
	switch {
	case a.Closed:
		delete(t.alerts, id)
		a.Done, t.dirty[id] = true, true
	case a.Done:
	case !a.Alert.Active:
		a.Done, t.dirty[id] = true, true
	case a.First.IsZero() && a.Alert.AcknowledgedBy != "" && !a.Handled:
		a.Handled, t.dirty[id] = true, true
	}
}

// next is the event to report about an alert, or "".
func (t *tracker) next(a *tracked, now time.Time, onDuty bool) string {
	r, acknowledged := t.route, a.Alert.AcknowledgedBy != ""
	switch {
	case a.Done:
	case a.First.IsZero():
		if !a.Held && !a.Handled && onDuty {
			return eventRaised
		}
	case acknowledged && !a.AckSent && r.sendAcknowledged:
		return eventAcknowledged
	case !a.Alert.Active:
		if r.sendResolved {
			return eventResolved
		}
	case a.Closed:
		if r.sendResolved {
			return eventWithdrawn
		}
	case a.Held || acknowledged || !onDuty:
	case a.Steps < len(r.steps) && now.Sub(a.First) >= r.steps[a.Steps].after:
		return eventEscalated
	case r.repeat > 0 && now.Sub(a.Last) >= r.repeat && now.After(a.Last):
		return eventReminder
	}
	return ""
}

// record notes that an event is being sent, and returns the channels that get it.
func (t *tracker) record(a *tracked, event string, now time.Time) []string {
	t.dirty[a.Alert.ID] = true
	to := t.route.channels
	switch event {
	case eventRaised:
		a.First, a.Last = now, now
	case eventEscalated:
		to = []string{t.route.steps[a.Steps].channel}
		a.Steps++
	case eventReminder:
		for _, s := range t.route.steps[:min(a.Steps, len(t.route.steps))] {
			to = include(to, s.channel)
		}
		a.Last = now
	case eventAcknowledged:
		a.AckSent = true
		return a.Channels
	default:
		a.Done = true
		return a.Channels
	}
	for _, channel := range to {
		a.Channels = include(a.Channels, channel)
	}
	return to
}

// include adds an item to a set without changing the original.
func include(set []string, item string) []string {
	if slices.Contains(set, item) {
		return set
	}
	return append(slices.Clip(set), item)
}

// informed notes that a fallback channel got these alerts, so that it also hears of their end.
func (t *tracker) informed(channel string, alerts []Alert) {
	for i := range alerts {
		if a := t.alerts[alerts[i].ID]; a != nil {
			a.Channels, t.dirty[a.Alert.ID] = include(a.Channels, channel), true
		}
	}
}

// flush returns the notifications of the groups that are due, and when the next group is.
func (t *tracker) flush(now time.Time) (out []outgoing, next time.Time) {
	var due []*group
	for key, g := range t.groups {
		switch {
		case len(g.waiting) == 0:
			if now.Sub(g.last) >= t.route.groupInterval {
				delete(t.groups, key)
			}
		case !now.Before(g.due):
			due = append(due, g)
		case next.IsZero() || g.due.Before(next):
			next = g.due
		}
	}
	slices.SortFunc(due, func(a, b *group) int { return a.due.Compare(b.due) })
	for _, g := range due {
		out = append(out, t.flushGroup(g, now)...)
	}
	return out, next
}

// flushGroup reports every transition of the waiting alerts: one that was raised and has cleared
// meanwhile is in two notifications.
func (t *tracker) flushGroup(g *group, now time.Time) []outgoing {
	waiting := slices.SortedFunc(maps.Values(g.waiting), func(a, b *tracked) int { return compareAlerts(&a.Alert, &b.Alert) })
	clear(g.waiting)
	onDuty := t.route.schedule.covers(now)
	var out []outgoing
	for _, a := range waiting {
		for event := t.next(a, now, onDuty); event != ""; event = t.next(a, now, onDuty) {
			channels, fallback := t.record(a, event, now), t.route.fallback
			if slices.Contains(channels, fallback) {
				fallback = "" // it gets this event anyway
			}
			for _, channel := range channels {
				at := slices.IndexFunc(out, func(o outgoing) bool { return o.channel == channel && o.event == event && o.fallback == fallback })
				if at < 0 {
					at, out = len(out), append(out, outgoing{channel: channel, fallback: fallback, event: event})
				}
				out[at].alerts = append(out[at].alerts, a.Alert)
			}
			g.last = now
		}
		t.settle(a)
	}
	slices.SortStableFunc(out, func(a, b outgoing) int { return slices.Index(events, a.event) - slices.Index(events, b.event) })
	return out
}

// firing lists the alerts that a channel knows as active.
func (t *tracker) firing(channel string) []Alert {
	var alerts []Alert
	for _, a := range t.alerts {
		if !a.Done && !a.Closed && a.Alert.Active && slices.Contains(a.Channels, channel) {
			alerts = append(alerts, a.Alert)
		}
	}
	return alerts
}
