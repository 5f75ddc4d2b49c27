package eventlog

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/audit"
	"banyan/server/internal/controller"
	"banyan/server/internal/tenancy"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Names of the events that the node itself tells.
const (
	EventState = "state" // a device or a link is in another state
	EventAct   = "act"   // somebody logged in, set, called, created or removed something, or was refused
)

// witness tells in the event log what the node itself sees: that its devices and links turn into another state, and what people do. It reads states from
// the tree, as anybody does who watches them, and acts where they are committed; nothing waits for it.
type witness struct {
	events *Log
	tree   *tree.Tree
	node   string // its name
	now    func() time.Time
	log    hclog.Logger
	wake   chan struct{} // capacity 1
	acts   chan store.Audit
	missed atomic.Int64 // acts for which there was no room
	others atomic.Bool  // there may be other devices or links

	watched *tree.Watcher
	states  map[tree.Slot]*stateOf
	updates []tree.Update
}

// stateOf is the state of a device or a link as it was told last.
type stateOf struct {
	context model.ContextID
	path    model.Path
	detail  tree.Slot // of the variable that says why; noSlot where there is none
	state   string
}

const noSlot = ^tree.Slot(0)

const (
	mostActs = 4096
	// witnessRest is how long states and acts are collected before they are recorded together.
	witnessRest = 50 * time.Millisecond
	// recordPause is how long the node waits before it tries again to record what it has seen.
	recordPause = time.Second
)

// committed takes the rows of the audit log that a commit has written. It never waits.
func (w *witness) committed(changes []store.Change) {
	for _, change := range changes {
		if row, is := change.(store.Audit); is {
			select {
			case w.acts <- row:
			default:
				w.missed.Add(1)
			}
			controller.Signal(w.wake)
		}
	}
}

// observe marks that there may be other devices or links.
func (w *witness) observe(changed []tree.Context, removed []tree.Tombstone) {
	for i := range changed {
		if controller.DevicesPath.Contains(changed[i].Path) || controller.LinksPath.Contains(changed[i].Path) || tenancy.Root.Contains(changed[i].Path) {
			w.others.Store(true)
		}
	}
	if len(removed) > 0 {
		w.others.Store(true)
	}
	if w.others.Load() {
		controller.Signal(w.wake)
	}
}

// Run works until ctx ends.
func (w *witness) Run(ctx context.Context) error {
	w.resolve()
	defer func() { w.watched.Close() }()
	w.record(ctx, []seenEvent{w.ofNode("started")})
	rest := time.NewTimer(0)
	defer rest.Stop()
	for {
		if w.others.Swap(false) {
			w.resolve()
		}
		w.record(ctx, w.acted(w.turned(nil)))
		rest.Reset(witnessRest)
		select {
		case <-rest.C:
		case <-ctx.Done():
		}
		select {
		case <-w.watched.Wake():
		case <-w.wake:
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordPause)
			defer cancel()
			w.record(last, append(w.acted(nil), w.ofNode("is stopping")))
			return nil
		}
	}
}

// ofNode is an event of the node itself.
func (w *witness) ofNode(does string) seenEvent {
	c, _ := w.tree.Lookup(controller.SystemPath)
	return seenEvent{c.ID, model.Event{
		Time: model.TimeOf(w.now()), Name: EventState, Source: w.node, Severity: model.SeverityNotice, Message: w.node + " " + does,
	}}
}

// acted adds an event for each act that waits.
func (w *witness) acted(seen []seenEvent) []seenEvent {
	for len(seen) < MostAppended {
		select {
		case row := <-w.acts:
			seen = append(seen, w.act(&row))
			continue
		default:
		}
		break
	}
	if missed := w.missed.Swap(0); missed > 0 {
		w.log.Warn("acts are missing in the event log, and stand in the audit log only", "count", missed)
	}
	return seen
}

// seenEvent is an event with the context whose it is.
type seenEvent struct {
	of    model.ContextID
	event model.Event
}

// record keeps what was seen, in order, and tries until that is done: a full disk is no reason to forget.
func (w *witness) record(ctx context.Context, seen []seenEvent) {
	for len(seen) > 0 {
		n := 1
		for n < len(seen) && seen[n].of == seen[0].of {
			n++
		}
		together := make([]model.Event, n)
		for i := range together {
			together[i] = seen[i].event
		}
		_, err := w.events.Add(ctx, seen[0].of, together, nil)
		if model.KindOf(err) == model.KindInvalid {
			w.log.Error("what the node has seen cannot be kept as an event", "error", err)
			err = nil
		}
		if err == nil {
			seen = seen[n:]
			continue
		}
		select {
		case <-time.After(recordPause):
		case <-ctx.Done():
			return
		}
	}
}

// resolve finds the states that there are to be watched.
func (w *witness) resolve() {
	states := map[tree.Slot]*stateOf{}
	for _, root := range []model.Path{controller.DevicesPath, controller.LinksPath, tenancy.Root} {
		w.tree.Walk(root, nil, func(c *tree.Context) bool {
			i := c.Schema.VariableIndex(controller.VariableStateName)
			if i < 0 || c.Path == root || !controller.Own(c) || c.Schema.Variables[i].Type != model.TypeString {
				return true
			}
			slot := c.Slots.First + tree.Slot(i)
			s := &stateOf{context: c.ID, path: c.Path, detail: noSlot}
			for _, name := range []string{devices.VariableLastError, controller.VariableDetail} {
				if d := c.Schema.VariableIndex(name); d >= 0 {
					s.detail = c.Slots.First + tree.Slot(d)
				}
			}
			if before := w.states[slot]; before != nil && before.context == c.ID {
				s.state = before.state
			}
			states[slot] = s
			return true
		})
	}
	same := len(states) == len(w.states) && w.watched != nil
	for slot, s := range states {
		before := w.states[slot]
		same = same && before != nil && before.context == s.context && before.detail == s.detail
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

// turned adds an event for each state that is another one than before.
func (w *witness) turned(seen []seenEvent) []seenEvent {
	w.updates, _ = w.watched.Next(w.updates[:0])
	for i := range w.updates {
		u := &w.updates[i]
		s, state := w.states[u.Slot], u.Sample.Value.Text()
		if s == nil || state == "" || state == s.state {
			continue
		}
		before := s.state
		s.state = state
		if before == "" && severityOfState(state) <= model.SeverityWarning || severityOfState(state) == model.SeverityInfo && severityOfState(before) == model.SeverityInfo {
			continue // it began, and nothing says yet that it should be otherwise
		}
		detail := w.detail(s)
		e := model.Event{
			Time: u.Sample.Source, Name: EventState, Source: s.path.Base(), Severity: severityOfState(state), Message: s.path.Base() + " is " + state + controller.Because(detail),
			Fields: []model.Argument{{Name: "state", Value: model.String(state)}},
		}
		if before != "" {
			e.Fields = append(e.Fields, model.Argument{Name: "before", Value: model.String(before)})
		}
		seen = append(seen, seenEvent{s.context, e})
	}
	return seen
}

// detail is why something is in its state, where it says so.
func (w *witness) detail(s *stateOf) string {
	if s.detail == noSlot {
		return ""
	}
	latest := w.tree.Latest([]tree.SlotRun{{First: s.detail, Count: 1}})
	if len(latest.Boxed) == 0 {
		return ""
	}
	return latest.Boxed[0].Text()
}

// severityOfState is how much it matters that a device or a link is in a state.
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

// act is the event of a row of the audit log, of the context that it was done to. Where that is another node's, gone, or was never there, the event is of none, and only for
// who may administer the log: /system is shown to many who may not know what people do elsewhere.
func (w *witness) act(row *store.Audit) seenEvent {
	what := strings.TrimSpace(row.Operation + " " + row.Path)
	if row.Name != "" {
		what += ":" + row.Name
	}
	e := model.Event{
		Time: model.TimeOf(w.now()), Name: EventAct, Source: sourceOfAct(row.From), Severity: model.SeverityInfo,
		Message: row.Who + ": " + what + ": " + row.Outcome,
	}
	if strings.HasPrefix(row.Outcome, audit.OutcomeRefused) || strings.HasPrefix(row.Outcome, audit.OutcomeFailed) {
		e.Severity = model.SeverityWarning
	}
	for _, f := range [...]struct{ name, text string }{
		{"who", row.Who}, {"operation", row.Operation}, {"name", row.Name}, {"what", row.What}, {"outcome", row.Outcome}, {"decision", row.Decision},
	} {
		if f.text != "" {
			e.Fields = append(e.Fields, model.Argument{Name: f.name, Value: model.String(f.text)})
		}
	}
	path, err := model.ParsePath(row.Path)
	if _, ofTenant := tenancy.At(w.tree, path); ofTenant {
		return seenEvent{event: e} // its users read all events of its contexts, and must not read the audit log
	}
	if c, there := w.tree.Lookup(path); err == nil && row.Path != "" && there && controller.Own(&c) {
		return seenEvent{c.ID, e}
	}
	return seenEvent{event: e}
}

// sourceOfAct is the address that an act came from: what else is told of it stands in the audit log.
func sourceOfAct(from string) string {
	address, _, _ := strings.Cut(from, ",")
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return address[:min(len(address), model.MaxEventSource)]
}
