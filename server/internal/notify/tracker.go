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
	sight            func(*route) sight // nil if every route may send it
	affected         func(*route) int   // as the route's author may know it; nil if the alert has no count
	path, definition model.Path
	severity         model.Severity
	silenced, closed bool // silenced by shelving or maintenance
	quiet            bool // it cleared while it was silenced

	serial   uint64 // grows with each transition
	worsened int    // grows each time that it gets worse
	stale    bool   // its owner is unreachable, and the mirror may be older than what was sent
	mounted  bool
	ackHere  bool // its acknowledgement is pending on this node

	cause  string       // the ID of its root cause
	blind  bool         // it has no input, because a device or a link is down
	covers []model.Path // the subtrees for which it is the root cause
	// reaches reports whether a route selects anything in those subtrees. It may be nil.
	reaches func(*route) bool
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

	Serial   uint64       `json:"serial,omitempty"`
	Worsened int          `json:"worsened,omitempty"`
	Cause    string       `json:"cause,omitempty"`
	Blind    bool         `json:"blind,omitempty"`
	Hidden   bool         `json:"hidden,omitempty"` // by a root cause that this route reports
	Covers   []model.Path `json:"covers,omitempty"`
	Reached  bool         `json:"reached,omitempty"` // the route matches it through what it covers
	// Doubtful means that only a stale mirror has shown it: it may have closed long ago.
	Doubtful bool      `json:"doubtful,omitempty"`
	Doubted  time.Time `json:"doubted,omitzero"` // when that began
	Mounted  bool      `json:"mounted,omitempty"`
	Dropped  time.Time `json:"dropped,omitzero"` // set in the record of a closure

	First    time.Time `json:"first,omitzero"` // when it was reported as raised, or as worse
	Last     time.Time `json:"last,omitzero"`  // when the wait for the next reminder began
	Steps    int       `json:"steps,omitempty"`
	AckSent  bool      `json:"ack_sent,omitempty"`
	Channels []string  `json:"channels,omitempty"` // that know of it, and will hear of its end

	Told        model.Severity `json:"told,omitempty"`       // the severity with which it was announced
	ToldWorse   int            `json:"told_worse,omitempty"` // Worsened at that time
	Announced   []string       `json:"announced,omitempty"`  // all severities with which it was, oldest first
	Chain       string         `json:"chain,omitempty"`      // identifies the latest message by all that came before it
	UnknownSent bool           `json:"unknown_sent,omitempty"`
	// UnknownShown means that another message, perhaps to one channel only, has shown it as unknown.
	UnknownShown bool `json:"unknown_shown,omitempty"`
	Again        bool `json:"again,omitempty"` // a reminder is due at once

	// These are not stored, so their timers count only the time for which this process has watched.
	unknownSince, causeEnded, heldUntil time.Time
	sawAck                              bool
}

func (a *tracked) announced() bool    { return !a.First.IsZero() }
func (a *tracked) acknowledged() bool { return a.Alert.AcknowledgedBy != "" }

// group collects alerts that have something to report, until it is due.
type group struct {
	waiting map[string]*tracked
	due     time.Time
	last    time.Time
}

// outgoing is what a tracker wants sent.
type outgoing struct {
	id                       string // the same if another leader makes this notification again
	channel, fallback, event string
	alerts                   []Alert // most severe first
}

// tracker decides what one route sends, and when. It has no clock, goroutine or storage.
type tracker struct {
	route  *route
	alerts map[string]*tracked
	byKey  map[string][]*tracked // the occurrences of one alert
	groups map[string]*group
	dirty  map[string]bool // alerts that changed or were dropped; the caller stores them and clears it
	causes
	mirrors
	// ended completes an alert that is no longer open, if it can tell how that ended. It may be nil.
	ended func(*Alert) bool
}

func newTracker(r *route) *tracker {
	return &tracker{
		route: r, alerts: map[string]*tracked{}, byKey: map[string][]*tracked{}, groups: map[string]*group{}, dirty: map[string]bool{},
		mirrors: mirrors{over: map[string]closure{}, held: map[string]regression{}},
		causes:  causes{consequences: map[string]*tracked{}, urgency: map[string]model.Severity{}, dark: map[model.Path]time.Time{}},
	}
}

// put adds an alert that is new or was stored.
func (t *tracker) put(a *tracked) {
	if !a.Dropped.IsZero() {
		t.over[a.Alert.ID] = closure{serial: a.Serial, at: a.Dropped, ended: !a.Alert.Active, chain: a.Chain}
		return
	}
	t.alerts[a.Alert.ID] = a
	if a.announced() && a.Told == 0 { // stored by release 0.2.0
		a.Told, a.Announced = a.Alert.Level(), []string{a.Alert.Severity}
	}
	if key := a.Alert.Key; key != "" && !slices.Contains(t.byKey[key], a) {
		t.byKey[key] = append(t.byKey[key], a)
	}
	if delete(t.consequences, a.Alert.ID); a.Cause != "" {
		t.consequences[a.Alert.ID] = a
	}
}

func (t *tracker) drop(a *tracked) {
	delete(t.alerts, a.Alert.ID)
	delete(t.consequences, a.Alert.ID)
	t.dropKey(a)
}

func (t *tracker) dropKey(a *tracked) {
	key := a.Alert.Key
	if t.byKey[key] = slices.DeleteFunc(t.byKey[key], func(other *tracked) bool { return other == a }); len(t.byKey[key]) == 0 {
		delete(t.byKey, key)
	}
}

// observe takes the new state of an alert. With adopt, the route is new or was changed: it then
// picks up alerts that still need attention, and not those that are already over or handled.
func (t *tracker) observe(state *observed, adopt bool, now time.Time) {
	seen := sightVisible
	if state.sight != nil {
		seen = state.sight(t.route)
	}
	if seen == sightHidden {
		t.conceal(state.ID, now)
		return
	}

	if t.holdBack(state, now) {
		return
	}
	o, a := *state, t.alerts[state.ID]
	if o.affected != nil && t.route.author != nil {
		o.Affected = o.affected(t.route)
	}
	if a != nil && a.announced() { // it keeps the tags it was routed by, so that its end is sent even if its context is gone
		if o.Tags = a.Alert.Tags; !t.route.labels.Matches(o.Labels) {
			o.Labels = a.Alert.Labels // another system can change them
		}
	}
	direct := t.route.matches(&o) || seen == sightOwnFailure
	reached := !direct && (a != nil && a.Reached && !adopt || o.reaches != nil && t.route.admits(&o) && o.reaches(t.route))
	var before tracked
	switch {
	case a != nil:
		before = *a
		a.keepNewer(&o, now)
	case !direct && !reached:
		return
	default:
		a = &tracked{Done: !o.Active && (adopt || t.endedInTheDark(&o, now)), Handled: adopt, Doubtful: o.stale, Chain: t.over[o.ID].chain}
	}
	held := o.silenced || !direct && !reached
	moved := a.Alert.Key != "" && a.Alert.Key != o.Key
	if moved { // its route may have been rewritten a moment earlier, which is no reason for a reminder
		t.dropKey(a)
		a.Held = held
	}
	if !a.announced() && (!o.Active && (a.Held || a.Hidden || a.Doubtful || o.quiet) || o.Active && o.closed) {
		a.Done = true // it began and ended while it was suppressed, or was withdrawn before anybody heard of it
	}
	if o.AcknowledgedBy == "" {
		a.Again = a.Again || a.AckSent // the last message says that it is acknowledged
		a.Handled, a.AckSent = false, false
	}
	lacking := func(channel string) bool { return !slices.Contains(a.Channels, channel) }
	a.Again = a.announced() && (a.Again || a.Held && !held || adopt && slices.ContainsFunc(t.route.channels, lacking))
	if a.Closed && !o.closed && !a.announced() { // it was out of sight for a moment
		a.Done = false
	}
	unsure := o.stale || a.Doubtful && o.Unknown && !a.announced() // an owner that has just started cannot confirm it yet
	a.Alert, a.Held, a.Closed, a.Reached, a.Doubtful = o.Alert, held, o.closed, reached, unsure && (a.Doubtful || o.Active && !a.announced())
	if a.Doubtful && (!before.Doubtful || a.Doubted.IsZero()) {
		a.Doubted = now
	}
	a.Serial, a.Worsened, a.Cause, a.Blind, a.Covers, a.Mounted = o.serial, o.worsened, o.cause, o.blind, o.covers, o.mounted
	t.put(a)
	if !reflect.DeepEqual(&before, a) {
		t.dirty[o.ID] = true
	}
	a.sawAck = a.sawAck || state.AcknowledgedBy != ""
	onDuty := t.route.schedule.covers(now)
	for _, earlier := range slices.Clone(t.byKey[o.Key]) {
		if !earlier.Closed && !o.closed && earlier.Serial < o.serial {
			t.vanish(earlier, "a later occurrence has replaced it")
			t.review(earlier, now, onDuty)
		}
	}
	t.review(a, now, onDuty)
}

// scan finds what has become due with time: reminders, escalations and the start of the schedule.
func (t *tracker) scan(now time.Time) {
	onDuty := t.route.schedule.covers(now)
	t.acceptRegressions(now)
	t.weigh()
	for _, a := range t.alerts {
		t.noteDark(a, now)
		t.review(a, now, onDuty)
	}
	maps.DeleteFunc(t.dark, func(_ model.Path, until time.Time) bool { return now.Sub(until) > causeGrace })
}

// review puts an alert into its group if it has something to report, and drops it once it is over.
func (t *tracker) review(a *tracked, now time.Time, onDuty bool) {
	if !a.heldUntil.IsZero() && now.After(a.heldUntil) {
		a.Held, a.Again, a.heldUntil, t.dirty[a.Alert.ID] = false, a.announced(), time.Time{}, true
	}
	if t.updateHidden(a, now); !a.Alert.Unknown {
		a.unknownSince = time.Time{}
	} else if a.unknownSince.IsZero() {
		a.unknownSince = now
	}
	if t.next(a, now, onDuty) == "" {
		t.settle(a, now)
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
func (t *tracker) settle(a *tracked, now time.Time) {
	id := a.Alert.ID
	switch {
	case t.alerts[id] != a:
	case a.Closed:
		t.drop(a)
		t.noteClosed(a, now)
		a.Done, t.dirty[id] = true, true
	case a.Done:
	case !a.Alert.Active:
		a.Done, t.dirty[id] = true, true
	case !a.announced() && a.acknowledged() && !a.Handled:
		a.Handled, t.dirty[id] = true, true
	case a.announced() && a.acknowledged() && (a.Again || a.Worsened > a.ToldWorse): // somebody has seen it as it is
		a.Again, a.ToldWorse, a.Told, t.dirty[id] = false, a.Worsened, max(a.Told, a.Alert.Level()), true
	}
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

// firing lists the alerts that a channel knows as active.
func (t *tracker) firing(channel string) []Alert {
	var alerts []Alert
	for _, a := range t.alerts {
		if !a.Done && !a.Closed && a.Alert.Active && slices.Contains(a.Channels, channel) {
			shown := a.Alert
			shown.Severity, shown.Announced = t.severityOf(a).String(), a.Announced
			alerts = append(alerts, shown)
		}
	}
	return alerts
}
