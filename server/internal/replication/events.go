package replication

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/condition"
	"banyan/devices"
	"banyan/follow"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/controller"
	"banyan/server/internal/eventlog"
	"banyan/server/internal/links"
	"banyan/server/internal/search"
	"banyan/store"
	"banyan/tree"
)

const (
	// mostOfferWait is how long a consumer is kept waiting for events: each answer costs some hundred bytes, on a line where nothing else happens too.
	mostOfferWait = 2 * time.Minute
	// gatherEvents is how long offers are put off after events came, so that a flood is one offer and not thousands.
	gatherEvents = 20 * time.Millisecond
	// setBits is how much of a position counts writes; what is above it says for which owners they were told.
	setBits = 40
)

// eventExports hands events to consumers: those of contexts that an export shows, from the severity on that it says.
type eventExports struct {
	links *Replication

	Mu    sync.Mutex // guards known
	Known map[model.ContextID]*EventExport

	sets atomic.Uint64 // how often there were other owners in any export
}

// EventExport is an export as the event log sees it.
type EventExport struct {
	version  model.Version
	view     *follow.View
	selected *access.Selection

	Owners search.Owners

	mu       sync.Mutex // guards the rest
	offered  map[offeredTo]offered
	reading  map[LogReader]*questionQueue
	searches map[string]*consumerSearches      // by link
	lost     map[string]*[model.Logs]lostThere // by link
}

// Of is what the consumer of a link means by the name of an export.
func (x *eventExports) Of(link, name string) (*EventExport, error) {
	c, there := links.ExportFor(x.links.Tree, link, name)
	if !there {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "nothing of that name is shown over this link"}
	}
	x.Mu.Lock()
	defer x.Mu.Unlock()
	if e := x.Known[c.ID]; e != nil && e.version == c.Version {
		return e, nil
	}
	view, selected, err := x.links.Exported(&c)
	if err != nil {
		return nil, err
	}
	e := &EventExport{version: c.Version, view: view, selected: selected}
	e.Owners = search.Owners{Tree: x.links.Tree, Below: view.Root, Self: x.links.Self.Node, Sets: &x.sets, Counts: func(c *tree.Context) bool {
		return selected.Selects(c.Path, c.Schema.Kind) // the view would ask the tree, which stands still
	}}
	e.offered, e.reading, e.searches = map[offeredTo]offered{}, map[LogReader]*questionQueue{}, map[string]*consumerSearches{}
	maps.DeleteFunc(x.Known, func(id model.ContextID, _ *EventExport) bool { return len(x.links.Tree.ByID(id)) == 0 }) // exports that were removed
	x.Known[c.ID] = e
	return e, nil
}

// Fetch hands events over.
func (x *eventExports) Fetch(ctx context.Context, link string, q *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error) {
	e, err := x.Of(link, q.GetExport())
	if err != nil {
		return nil, err
	}
	if q.GetLog() < 0 || int(q.GetLog()) >= int(model.Logs) {
		return nil, model.Errorf(model.KindUnsupported, "this node has no such log")
	}
	if len(q.GetRanges()) > sourcesAtOnce {
		return nil, model.Errorf(model.KindInvalid, "%d ranges of events are asked for at once, at most %d are answered", len(q.GetRanges()), sourcesAtOnce)
	}
	leave, err := e.EnterLog(ctx, LogReader{Link: link, Log: q.GetLog(), Fetches: true})
	if err != nil {
		return nil, err
	}
	defer leave()
	telling, log := x.Telling(e), x.links.logs.All[q.GetLog()].Kept
	telling.copied = true
	if telling.where, err = condition.Optional(q.GetWhere()); err != nil {
		return nil, err
	}
	answer, unread := telling.fetch(ctx, log, q)
	if unread == nil || ctx.Err() != nil || answer == nil {
		return answer, unread
	}
	x.links.Log.Warn("events that another node copies cannot be read", "link", link, "error", unread)
	if len(answer.GetPieces()) == 0 {
		return nil, unread
	}
	return answer, nil
}

// eventTelling decides for one answer which events are told.
type eventTelling struct {
	exports *eventExports
	export  *EventExport
	seen    map[model.ContextID]*tree.Context // nil for those that are not shown
	where   *condition.Condition              // of the consumer
	within  model.Path                        // only of contexts at and below it
	copied  bool                              // the consumer keeps the events: those of contexts that were removed as well
}

func (x *eventExports) Telling(e *EventExport) *eventTelling {
	return &eventTelling{exports: x, export: e, seen: map[model.ContextID]*tree.Context{}}
}

// fetch reads what is asked for. A range that cannot be read holds up none of the others: the error tells of it beside them.
func (t *eventTelling) fetch(ctx context.Context, log *store.EventLog, q *linkv1.FetchEventsRequest) (answer *linkv1.FetchEventsResponse, unread error) {
	left := int(min(max(q.GetBytes(), 1), eventlog.MostFetched))
	shown, _ := t.export.Owners.Now()
	var packer proto.EventPacker
	for _, wanted := range q.GetRanges() {
		of, err := proto.ToEventRange(wanted)
		if err != nil {
			return nil, err
		}
		if left <= 0 || !shown[of.Origin] {
			continue
		}
		of.Least = max(of.Least, model.Severity(min(q.GetSeverity(), uint32(model.SeverityCritical))))
		parts, took, err := t.readable(ctx, log, of, left)
		unread = errors.Join(unread, err)
		for i := range parts {
			packer.Add(&parts[i].CountedRange, parts[i].Events)
		}
		left -= took
	}
	return packer.Message(), unread
}

// readable is read, or where that fails for the newest part of the range that can be read: what is damaged must not keep back all that comes behind it. The error is
// then told as well.
func (t *eventTelling) readable(ctx context.Context, log *store.EventLog, of model.EventRange, most int) (parts []store.Piece, took int, err error) {
	parts, took, err = t.read(ctx, log, of, most)
	for problem := err; problem != nil && ctx.Err() == nil && of.First < of.Last; {
		of.First += (of.Last-of.First)/2 + 1
		parts, took, problem = t.read(ctx, log, of, most)
	}
	return parts, took, err
}

// read reads what the consumer may know of a range, as much as fits into so many bytes, and counts it. took is how many of them that needed.
func (t *eventTelling) read(ctx context.Context, log *store.EventLog, of model.EventRange, most int) (parts []store.Piece, took int, err error) {
	piece, err := log.Range(ctx, of, most)
	if err != nil {
		return nil, 0, err
	}
	if piece == nil {
		t.exports.links.logs.Happened.Ring() // dropped since it was offered: the consumer hears of that now
		return nil, 0, nil
	}
	for i := range piece.Events {
		took += piece.Events[i].Size()
	}
	whole := piece.EventRange
	parts = t.Told(ctx, piece)
	for i := range parts {
		if parts[i].EventRange == whole {
			continue
		}
		if parts[i].CountedRange, err = log.Counted(ctx, parts[i].EventRange); err != nil {
			return nil, 0, err
		}
	}
	return parts, took, ctx.Err()
}

// Told are the parts of a piece that are settled, with the events that the consumer may know of. What nobody can decide yet is left out with its number, which the
// consumer asks for again.
func (t *eventTelling) Told(ctx context.Context, piece *store.Piece) (parts []store.Piece) {
	rest := store.Piece{CountedRange: piece.CountedRange, Events: piece.Events[:0]}
	for i := range piece.Events {
		if ctx.Err() != nil {
			return nil // a condition may take its time, and nobody waits any more
		}
		e := &piece.Events[i]
		if !t.Undecided(e) {
			if t.tells(e) {
				rest.Events = append(rest.Events, *e)
			}
			continue
		}
		if rest.Last = e.Position.Number - 1; rest.First <= rest.Last {
			parts = append(parts, rest)
		}
		rest.First, rest.Last, rest.Events = e.Position.Number+1, piece.Last, piece.Events[i+1:i+1]
	}
	if rest.First <= rest.Last {
		parts = append(parts, rest)
	}
	return parts
}

// tells reports whether the consumer may know of an event, and puts references in it as the consumer has them. What people do at this node is for this node's
// people: the owner of what they did it to has an event of its own.
func (t *eventTelling) tells(e *model.KeptEvent) bool {
	if e.Name == eventlog.EventAct {
		return false
	}
	c, known := t.seen[e.Context]
	if !known {
		if c = t.shownContext(e.Context); c == nil && t.copied {
			c = t.removedContext(e.Context)
		}
		t.seen[e.Context] = c
	}
	if c == nil || !t.export.selected.ShowsEvent(c.Schema.Kind, e.Name, e.Severity) {
		return false
	}
	if e.Name == eventlog.EventState && !t.tellsState(c) {
		return false
	}
	for i := range e.Fields {
		e.Fields[i].Value = t.export.view.Relative(e.Fields[i].Value)
	}
	below, _ := t.export.view.Root.Below(c.Path)
	return t.where.Holds(&condition.Subject{KeptEvent: e, Path: below.String()})
}

func (t *eventTelling) shownContext(id model.ContextID) *tree.Context {
	if all := t.shownContexts(id); len(all) > 0 {
		return &all[0]
	}
	return nil
}

// removedContext is a context that is no more, as far as it is known what it was: what happened to it before is still to be told.
func (t *eventTelling) removedContext(id model.ContextID) *tree.Context {
	stone, removed := t.exports.links.Tree.Removed(id)
	if !removed || stone.Withdrawn || !t.export.view.Root.Contains(stone.Path) || !t.export.selected.Selects(stone.Path, stone.Kind) {
		return nil
	}
	had := &model.Schema{Kind: stone.Kind} // what variables it had is not known: those count that an event may repeat
	for _, name := range repeatedByState {
		had.Variables = append(had.Variables, model.Variable{Name: name})
	}
	return &tree.Context{ID: id, Path: stone.Path, Schema: had}
}

// shownContexts are several where a context is mounted more than once.
func (t *eventTelling) shownContexts(id model.ContextID) (all []tree.Context) {
	in := t.exports.links.Tree
	for _, path := range in.ByID(id) {
		c, there := in.Lookup(path)
		if !there || !t.export.view.Root.Contains(path) || !t.within.Contains(path) {
			continue
		}
		if _, told := t.export.view.Shown(&c); told {
			all = append(all, c)
		}
	}
	return all
}

// repeatedByState are the variables that the event of a state repeats.
var repeatedByState = []string{controller.VariableStateName, devices.VariableLastError, controller.VariableDetail}

// tellsState reports whether those are shown.
func (t *eventTelling) tellsState(c *tree.Context) bool {
	for _, name := range repeatedByState {
		if c.Schema.VariableIndex(name) >= 0 && t.export.selected.HidesEntity(c.Schema.Kind, model.EntryVariable, name, false) {
			return false
		}
	}
	return true
}
