package replication

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/links"
	"banyan/store/eventlog"
	"banyan/tree"
	"banyan/tree/subscription"
)

const (
	// maxOfferWait limits a consumer's long poll for offers. Each response costs a few hundred
	// bytes, even on an idle link.
	maxOfferWait = 2 * time.Minute
	// offerDebounce delays an offer after new events, so that a flood makes one offer instead of
	// thousands.
	offerDebounce = 20 * time.Millisecond
	// setBits is how many low bits of an offer position count writes. The high bits identify the
	// set of owners.
	setBits = 40
)

// eventExports serves events to consumers: those of an export's contexts, from the export's minimum
// severity.
type eventExports struct {
	replication *Replication

	mu    sync.Mutex // guards Known
	Known map[model.ContextID]*EventExport

	sets atomic.Uint64 // counts changes to the owners of any export
}

// EventExport is an export's state for serving events.
type EventExport struct {
	version  model.Version
	view     *subscription.View
	selected *access.Selection
	byKind   bool // it selects or hides something by its kind

	Owners search.Owners

	mu       sync.Mutex // guards the rest
	offered  map[offerKey]offerState
	reading  map[LogReader]*requestQueue
	searches map[string]*consumerSearches         // by link
	lost     map[string]*[model.Logs]consumerLoss // by link
}

// Of resolves an export name from a link's consumer.
func (x *eventExports) Of(link, name string) (*EventExport, error) {
	c, exists := links.ExportFor(x.replication.Tree, link, name)
	if !exists {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "no export of this name is available over this link"}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if e := x.Known[c.ID]; e != nil && e.version == c.Version {
		return e, nil
	}
	view, selected, err := x.replication.Exported(&c)
	if err != nil {
		return nil, err
	}
	e := &EventExport{version: c.Version, view: view, selected: selected}
	e.byKind = c.SettingNamed(links.SettingKinds).Text()+c.SettingNamed(links.SettingExceptKinds).Text()+c.SettingNamed(links.SettingHide).Text() != ""
	e.Owners = search.Owners{Tree: x.replication.Tree, Below: view.Root, Self: x.replication.Self.Node, Sets: &x.sets, Counts: func(c *tree.Context) bool {
		return e.sends(c) // do not ask the view, which would call the tree during a walk
	}}
	e.offered = map[offerKey]offerState{}
	e.reading = map[LogReader]*requestQueue{}
	e.searches = map[string]*consumerSearches{}
	maps.DeleteFunc(x.Known, func(id model.ContextID, _ *EventExport) bool { return len(x.replication.Tree.ByID(id)) == 0 }) // exports that were removed
	x.Known[c.ID] = e
	return e, nil
}

// sends reports whether the consumer gets a context, if only as an outline.
func (e *EventExport) sends(c *tree.Context) bool {
	return e.selected.Selects(c.Path, c.Schema.Kind) || e.selected.Outlines(c.Path, c.Schema.Kind)
}

// Fetch returns the requested ranges of events.
func (x *eventExports) Fetch(ctx context.Context, link string, q *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error) {
	e, err := x.Of(link, q.GetExport())
	if err != nil {
		return nil, err
	}
	if q.GetLog() < 0 || int(q.GetLog()) >= int(model.Logs) {
		return nil, model.Errorf(model.KindUnsupported, "this node has no such log")
	}
	if len(q.GetRanges()) > sourcesAtOnce {
		return nil, model.Errorf(model.KindInvalid, "%d ranges of events were requested at once, at most %d are allowed", len(q.GetRanges()), sourcesAtOnce)
	}
	leave, err := e.EnterLog(ctx, LogReader{Link: link, Log: q.GetLog(), Fetches: true})
	if err != nil {
		return nil, err
	}
	defer leave()
	filter := x.Telling(e)
	log := x.replication.logs.All[q.GetLog()].Kept
	filter.copied = true
	if filter.where, err = condition.Optional(q.GetWhere()); err != nil {
		return nil, err
	}
	answer, readErr := filter.fetch(ctx, log, q)
	if readErr == nil || ctx.Err() != nil || answer == nil {
		return answer, readErr
	}
	x.replication.Log.Warn("events that another node copies cannot be read", "link", link, "error", readErr)
	if len(answer.GetPieces()) == 0 {
		return nil, readErr
	}
	return answer, nil
}

// eventFilter decides which events go into one response.
type eventFilter struct {
	exports *eventExports
	export  *EventExport
	seen    map[model.ContextID]*tree.Context // nil for hidden contexts
	where   *condition.Condition              // the consumer's filter condition
	within  model.Path                        // only contexts at and below this path
	copied  bool                              // for replication: include events of removed contexts
}

// Telling returns a new filter for the events that an export's consumer may see.
func (x *eventExports) Telling(e *EventExport) *eventFilter {
	return &eventFilter{exports: x, export: e, seen: map[model.ContextID]*tree.Context{}}
}

// fetch reads the requested ranges. An unreadable range does not block the others; its error is
// returned alongside them.
func (t *eventFilter) fetch(ctx context.Context, log *eventlog.Log, q *linkv1.FetchEventsRequest) (answer *linkv1.FetchEventsResponse, readErr error) {
	left := int(min(max(q.GetBytes(), 1), eventrecorder.MostFetched))
	shown, _ := t.export.Owners.Now()
	var packer proto.EventPacker
	for _, wanted := range q.GetRanges() {
		span, err := proto.ToEventRange(wanted)
		if err != nil {
			return nil, err
		}
		if left <= 0 || !shown[span.Origin] {
			continue
		}
		span.Least = max(span.Least, model.Severity(min(q.GetSeverity(), uint32(model.SeverityCritical))))
		parts, bytesRead, err := t.readAfterDamage(ctx, log, span, left)
		readErr = errors.Join(readErr, err)
		for i := range parts {
			packer.Add(&parts[i].CountedRange, parts[i].Events)
		}
		left -= bytesRead
	}
	return packer.Message(), readErr
}

// readAfterDamage is read, falling back to the newest readable part of the range, so that damage
// does not block later events. It still returns the original error.
func (t *eventFilter) readAfterDamage(ctx context.Context, log *eventlog.Log, span model.EventRange, maxBytes int) (parts []eventlog.Piece, bytesRead int, err error) {
	parts, bytesRead, err = t.read(ctx, log, span, maxBytes)
	for problem := err; problem != nil && ctx.Err() == nil && span.First < span.Last; {
		span.First += (span.Last-span.First)/2 + 1
		parts, bytesRead, problem = t.read(ctx, log, span, maxBytes)
	}
	return parts, bytesRead, err
}

// read returns the visible events of a range, up to maxBytes, with their counts.
func (t *eventFilter) read(ctx context.Context, log *eventlog.Log, span model.EventRange, maxBytes int) (parts []eventlog.Piece, bytesRead int, err error) {
	piece, err := log.Range(ctx, span, maxBytes)
	if err != nil {
		return nil, 0, err
	}
	if piece == nil {
		t.exports.replication.logs.Happened.Ring() // the events were dropped after they were offered: send the consumer a new offer
		return nil, 0, nil
	}
	for i := range piece.Events {
		bytesRead += piece.Events[i].Size()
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
	return parts, bytesRead, ctx.Err()
}

// Told returns the decided parts of a piece, with the events that the consumer may see. An event
// whose visibility is not yet known is left out together with its number, so the consumer requests
// it again.
func (t *eventFilter) Told(ctx context.Context, piece *eventlog.Piece) (parts []eventlog.Piece) {
	rest := eventlog.Piece{CountedRange: piece.CountedRange, Events: piece.Events[:0]}
	for i := range piece.Events {
		if ctx.Err() != nil {
			return nil // conditions can be slow, and the caller has gone
		}
		e := &piece.Events[i]
		if !t.Undecided(e) {
			if t.allows(e) {
				rest.Events = append(rest.Events, *e)
			}
			continue
		}
		if rest.Last = e.Position.Number - 1; rest.First <= rest.Last {
			parts = append(parts, rest)
		}
		rest.First = e.Position.Number + 1
		rest.Last = piece.Last
		rest.Events = piece.Events[i+1 : i+1]
	}
	if rest.First <= rest.Last {
		parts = append(parts, rest)
	}
	return parts
}

// allows reports whether the consumer may see an event, and makes its references relative to the
// export. Events about user actions on this node stay local; the owner of the affected context
// records its own.
func (t *eventFilter) allows(e *model.KeptEvent) bool {
	if e.Name == eventrecorder.EventAct {
		return false
	}
	c, known := t.seen[e.Context]
	if !known {
		if c = t.shownContext(e.Context); c == nil && (t.copied || t.findsRemoved(e.Context)) {
			c = t.removedContext(e.Context)
		}
		t.seen[e.Context] = c
	}
	if c == nil || !t.export.selected.ShowsEvent(c.Schema.Kind, e.Name, e.Severity) {
		return false
	}
	if (c.Schema.Kind == access.KindAlert || subjects.MayHaveSubject(e.Name)) && !t.allowsSubject(c, e) {
		return false
	}
	if e.Name == eventrecorder.EventState && !t.allowsState(c) {
		return false
	}
	if subjects.MayBeMasked(e) {
		subjects.Sight{Sees: t.export.selected.Shows}.MaskEvent(t.exports.replication.Config.Subjects, c.Path, e)
	}
	for i := range e.Fields {
		e.Fields[i].Value = t.export.view.Relative(e.Fields[i].Value)
	}
	if t.where == nil {
		return true
	}
	below, _ := t.export.view.Root.Below(c.Path)
	return t.where.Holds(&condition.Subject{KeptEvent: e, Path: below.String()})
}

// allowsSubject reports whether the subject of an event is exported. The subject of a transition is
// its alert, and that of a finding is the entity that it names.
func (t *eventFilter) allowsSubject(c *tree.Context, e *model.KeptEvent) bool {
	selected := func(c tree.Context) bool {
		entity := t.exports.replication.Config.Subjects.OfEvent(c.Path, c.Schema.Kind, e)
		return t.export.selected.SelectsEntity(&entity)
	}
	return selected(*c) || len(c.Route) > 0 && slices.ContainsFunc(t.shownContexts(c.ID), selected) // it may be mounted twice
}

func (t *eventFilter) shownContext(id model.ContextID) *tree.Context {
	if all := t.shownContexts(id); len(all) > 0 {
		return &all[0]
	}
	return nil
}

// findsRemoved reports whether a search includes the events of a context that is not shown. It does for a removed
// device or part, unless the export selects by kind and a restart has lost the kind.
func (t *eventFilter) findsRemoved(id model.ContextID) bool {
	in := t.exports.replication
	tombstone, _ := in.Tree.Removed(id)
	if len(in.Tree.ByID(id)) > 0 || tombstone.Kind == "" && t.export.byKind {
		return false
	}
	place, known := in.searcher.PlaceOf(id)
	return known && (t.within.Contains(tombstone.Path) || t.within.Contains(place.Path)) // they differ after a join
}

// removedContext rebuilds a removed context from its tombstone, so that its earlier events can
// still be sent.
func (t *eventFilter) removedContext(id model.ContextID) *tree.Context {
	tombstone, removed := t.exports.replication.Tree.Removed(id)
	if !removed || tombstone.Withdrawn || !t.export.view.Root.Contains(tombstone.Path) {
		return nil
	}
	if tombstone.Kind != access.KindAlert && !t.export.selected.Selects(tombstone.Path, tombstone.Kind) { // see allowsSubject
		return nil
	}
	schema := &model.Schema{Kind: tombstone.Kind} // the removed context's variables are unknown: assume those that state events repeat
	for _, name := range repeatedByState {
		schema.Variables = append(schema.Variables, model.Variable{Name: name})
	}
	return &tree.Context{ID: id, Path: tombstone.Path, Schema: schema}
}

// shownContexts returns each visible instance of a context, which may be mounted more than once.
func (t *eventFilter) shownContexts(id model.ContextID) (all []tree.Context) {
	in := t.exports.replication.Tree
	for _, path := range in.ByID(id) {
		c, exists := in.Lookup(path)
		if !exists || !t.export.view.Root.Contains(path) || !t.within.Contains(path) {
			continue
		}
		if _, visible := t.export.view.Shown(&c); visible {
			all = append(all, c)
		}
	}
	return all
}

// repeatedByState lists the variables whose values a state event repeats.
var repeatedByState = []string{controller.VariableStateName, devices.VariableLastError, controller.VariableDetail}

// allowsState reports whether all those variables are visible.
func (t *eventFilter) allowsState(c *tree.Context) bool {
	for _, name := range repeatedByState {
		if c.Schema.VariableIndex(name) >= 0 && t.export.selected.HidesEntity(c.Schema.Kind, model.EntryVariable, name, false) {
			return false
		}
	}
	return true
}
