package eventrecorder

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Names of the events that the node itself generates.
const (
	EventState = "state" // a device or link changed state
	EventAct   = "act"   // a user logged in, set, called, created or removed something, or was refused
)

// systemEvents generates the node's system events: state changes of its devices and links, and user
// actions. It watches states in the tree like any other subscriber, and takes actions from the
// audit rows of commits. It never blocks their sources.
type systemEvents struct {
	events       *Log
	tree         *tree.Tree
	subjects     *subjects.Index
	node         string // the node's name
	now          func() time.Time
	log          hclog.Logger
	wake         chan struct{} // capacity 1
	actions      chan store.Audit
	missed       atomic.Int64 // actions dropped because the queue was full
	needsRefresh atomic.Bool  // the set of devices or links may have changed
	withState    sync.Map     // the IDs of the contexts that have had a watched state

	watched *tree.Watcher
	states  map[tree.Slot]*watchedState
	updates []tree.Update
}

// watchedState is the last reported state of a device or link.
type watchedState struct {
	context model.ContextID
	path    model.Path
	detail  tree.Slot // the variable with the reason; noSlot if there is none
	state   string
}

const noSlot = ^tree.Slot(0)

const (
	maxQueuedActions = 4096
	// systemEventDelay is how long state changes and actions are batched before they are recorded.
	systemEventDelay = 50 * time.Millisecond
	// recordPause is the delay before retrying a failed write.
	recordPause = time.Second
)

// committed queues a commit's audit rows. It never blocks.
func (w *systemEvents) committed(changes []store.Change) {
	for _, change := range changes {
		if row, ok := change.(store.Audit); ok {
			select {
			case w.actions <- row:
			default:
				w.missed.Add(1)
			}
			controller.Signal(w.wake)
		}
	}
}

// observe notes that the set of devices or links may have changed.
func (w *systemEvents) observe(changed []tree.Context, removed []tree.Tombstone) {
	for i := range changed {
		// Other contexts are not worth a walk: a new scrape target, for example, adds hundreds.
		c := &changed[i]
		_, had := w.withState.Load(c.ID)
		if (had || c.Schema.VariableIndex(controller.VariableStateName) >= 0) &&
			(controller.DevicesPath.Contains(c.Path) || controller.LinksPath.Contains(c.Path) || isolation.Root.Contains(c.Path)) {
			w.needsRefresh.Store(true)
		}
	}
	for i := range removed {
		if _, had := w.withState.LoadAndDelete(removed[i].ID); had {
			w.needsRefresh.Store(true)
		}
	}
	if w.needsRefresh.Load() {
		controller.Signal(w.wake)
	}
}

// Run records system events until ctx ends.
func (w *systemEvents) Run(ctx context.Context) error {
	w.refreshWatch()
	defer func() { w.watched.Close() }()
	w.record(ctx, []contextEvent{w.nodeEvent("started")})
	batchDelay := time.NewTimer(0)
	defer batchDelay.Stop()
	for {
		if w.needsRefresh.Swap(false) {
			w.refreshWatch()
		}
		w.record(ctx, w.appendActions(w.appendStateChanges(nil)))
		batchDelay.Reset(systemEventDelay)
		select {
		case <-batchDelay.C:
		case <-ctx.Done():
		}
		select {
		case <-w.watched.Wake():
		case <-w.wake:
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordPause)
			defer cancel()
			w.record(last, append(w.appendActions(nil), w.nodeEvent("is stopping")))
			return nil
		}
	}
}

// nodeEvent returns a state event of the node itself.
func (w *systemEvents) nodeEvent(what string) contextEvent {
	c, _ := w.tree.Lookup(controller.SystemPath)
	return contextEvent{c.ID, model.Event{
		Time: model.TimeOf(w.now()), Name: EventState, Source: w.node, Severity: model.SeverityNotice, Message: w.node + " " + what,
	}}
}

// appendActions appends an event for each queued action.
func (w *systemEvents) appendActions(events []contextEvent) []contextEvent {
	for len(events) < MostAppended {
		select {
		case row := <-w.actions:
			events = append(events, w.actionEvent(&row))
			continue
		default:
		}
		break
	}
	if missed := w.missed.Swap(0); missed > 0 {
		w.log.Warn("some user actions are missing from the event log, and are only in the audit log", "count", missed)
	}
	return events
}

// contextEvent is an event and the context that it belongs to.
type contextEvent struct {
	context model.ContextID
	event   model.Event
}

// record stores events in order. Those of different contexts share one write, and so its fsync.
func (w *systemEvents) record(ctx context.Context, events []contextEvent) {
	all := make([]model.Event, 0, len(events))
	for i := range events {
		one := []model.Event{events[i].event}
		one[0].Context = events[i].context
		if w.events.Process != nil {
			one = w.events.Process(events[i].context, one)
		}
		all = append(all, one...)
	}

	if len(all) > 0 {
		w.store(ctx, all)
	}
}

// store retries until ctx ends, so that a full disk loses no event. It halves a batch that is too
// large or has an invalid event.
func (w *systemEvents) store(ctx context.Context, events []model.Event) {
	for {
		_, err := w.events.Store(ctx, eventlog.Recording{Events: events})
		switch {
		case err == nil:
		case model.KindOf(err) != model.KindInvalid:
			if backoff.Sleep(ctx, recordPause) {
				continue
			}
		case len(events) > 1:
			w.store(ctx, events[:len(events)/2])
			w.store(ctx, events[len(events)/2:])
		default:
			w.log.Error("a system event is invalid and was not stored", "error", err)
		}
		return
	}
}

// refreshWatch finds the state variables to watch.
func (w *systemEvents) refreshWatch() {
	states := map[tree.Slot]*watchedState{}
	// Nearly all contexts below the tenants are those of their probes, and each new probe causes a walk.
	isOwn := func(path model.Path) bool { return w.subjects.PointOf(path).IsRoot() }
	for _, root := range []model.Path{controller.DevicesPath, controller.LinksPath, isolation.Root} {
		w.tree.Walk(root, isOwn, func(c *tree.Context) bool {
			i := c.Schema.VariableIndex(controller.VariableStateName)
			hasState := i >= 0 && c.Schema.Variables[i].Type == model.TypeString
			if !hasState || c.Path == root || !controller.Own(c) {
				return true
			}
			slot := c.Slots.First + tree.Slot(i)
			s := &watchedState{context: c.ID, path: c.Path, detail: noSlot}
			for _, name := range []string{devices.VariableLastError, controller.VariableDetail} {
				// A summary names other contexts, which a reader of the event may not see.
				if d := c.Schema.VariableIndex(name); d >= 0 && !slices.Contains(w.subjects.Declared(c.Schema.Kind).Traits.Summaries, name) {
					s.detail = c.Slots.First + tree.Slot(d)
				}
			}
			if before := w.states[slot]; before != nil && before.context == c.ID {
				s.state = before.state
			} else {
				w.withState.Store(c.ID, nil)
			}
			states[slot] = s
			return true
		})
	}
	same := len(states) == len(w.states) && w.watched != nil
	for slot, s := range states {
		before := w.states[slot]
		if before == nil || before.context != s.context || before.detail != s.detail {
			same = false
		}
	}
	w.states = states
	if same {
		return
	}
	if w.watched != nil {
		w.watched.Close()
	}
	slots := make([]tree.Slot, 0, len(states))
	for slot := range states {
		slots = append(slots, slot)
	}
	w.watched = w.tree.Watch(slots)
}

// appendStateChanges appends an event for each state change.
func (w *systemEvents) appendStateChanges(events []contextEvent) []contextEvent {
	w.updates, _ = w.watched.Next(w.updates[:0])
	for i := range w.updates {
		u := &w.updates[i]
		s, state := w.states[u.Slot], u.Sample.Value.Text()
		if s == nil || state == "" || state == s.state {
			continue
		}
		before := s.state
		s.state = state
		name, severityOf := s.path.Base(), severityOfState
		if part, ok := w.partName(s.path); ok {
			name, severityOf = part, severityOfPart
		}
		harmlessStart := before == "" && severityOf(state) <= model.SeverityWarning
		staysHealthy := severityOf(state) == model.SeverityInfo && severityOf(before) == model.SeverityInfo
		if harmlessStart || staysHealthy {
			continue
		}
		detail := w.detail(s)
		e := model.Event{
			Time: u.Sample.Source, Name: EventState, Source: s.path.Base(), Severity: severityOf(state), Message: name + " is " + state + controller.Because(detail),
			Fields: []model.Argument{{Name: "state", Value: model.String(state)}},
		}
		if before != "" {
			e.Fields = append(e.Fields, model.Argument{Name: "before", Value: model.String(before)})
		}
		events = append(events, contextEvent{s.context, e})
	}
	return events
}

// detail returns the reason for a state, if there is one.
func (w *systemEvents) detail(s *watchedState) string {
	if s.detail == noSlot {
		return ""
	}
	latest := w.tree.Latest([]tree.SlotRun{{First: s.detail, Count: 1}})
	if len(latest.Boxed) == 0 {
		return ""
	}
	return latest.Boxed[0].Text()
}

// severityOfState returns the event severity for a state of a device or link.
func severityOfState(state string) model.Severity {
	switch state {
	case devices.StateOK, devices.StateStarting, string(peering.StateUp), string(peering.StateCatching):
		return model.SeverityInfo
	case devices.StateDisabled, "invited", "incomplete":
		return model.SeverityNotice
	case devices.StateNoResponse, devices.StateFailed:
		return model.SeverityError
	}
	return model.SeverityWarning
}

// actionEvent converts an audit row into an event of the affected context. If that context is mounted
// or does not exist, the event has no context, and only the log's administrators see it. /system is
// no substitute, because many who may view it must not see users' actions elsewhere.
func (w *systemEvents) actionEvent(row *store.Audit) contextEvent {
	what := strings.TrimSpace(row.Operation + " " + row.Path)
	if row.Name != "" {
		what += ":" + row.Name
	}
	e := model.Event{
		Time: model.TimeOf(w.now()), Name: EventAct, Source: sourceOfAction(row.From), Severity: model.SeverityInfo,
		Message: row.Who + ": " + what + ": " + row.Outcome,
	}
	if strings.HasPrefix(row.Outcome, audit.OutcomeRefused) || strings.HasPrefix(row.Outcome, audit.OutcomeFailed) {
		e.Severity = model.SeverityWarning
	}

	id := model.ContextID{}
	summary := row.What
	references := []model.Argument(nil)
	path, err := model.ParsePath(row.Path)
	if c, exists := w.tree.Lookup(path); err == nil && exists && w.showsActions(&c) {
		id = c.ID
		summary, references = splitReferences(c.Schema, row)
	}

	for _, f := range [...]struct{ name, text string }{
		{"who", row.Who}, {"operation", row.Operation}, {"name", row.Name}, {"what", summary}, {"outcome", row.Outcome}, {"decision", row.Decision},
	} {
		if f.text != "" {
			e.Fields = append(e.Fields, model.Argument{Name: f.name, Value: model.String(f.text)})
		}
	}
	e.Fields = append(e.Fields, references...)
	return contextEvent{id, e}
}

// showsActions reports whether all who read a context's events may read what users did to it. A
// tenant's users must not read the audit log, and the entries of incidents are hidden one by one.
func (w *systemEvents) showsActions(c *tree.Context) bool {
	_, ofTenant := isolation.At(w.tree, c.Path)
	ofIncidents := c.Schema.Kind == access.KindIncidents || access.OfIncident(c.Schema.Kind)
	return controller.Own(c) && !ofTenant && !ofIncidents
}

// sourceOfAction returns the IP address of an action. The port and session are only in the audit log.
func sourceOfAction(from string) string {
	address, _, _ := strings.Cut(from, ",")
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return address[:min(len(address), model.MaxEventSource)]
}
