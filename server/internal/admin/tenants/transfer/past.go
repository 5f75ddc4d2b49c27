package transfer

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store/eventlog"
)

// Stream is a part of a tenant's past. They are read in this order.
type Stream int

// The streams.
const (
	StreamIDs Stream = iota // of the contexts that exist, so that the target can tell them from removed ones
	StreamEvents
	StreamAlertLog
	StreamHistory
	StreamEnd
)

// Limits of a page.
const (
	pageIDs        = 10_000
	pageEventBytes = 1 << 20
)

// Cursor is where the copy of a tenant's past continues. The zero value is its start.
type Cursor struct {
	Stream  Stream                     `json:"stream,omitempty"`
	IDs     int                        `json:"ids,omitempty"`
	Events  [model.Logs]model.EventKey `json:"events"`
	Since   int64                      `json:"since,omitempty"` // earlier history is left out; in Unix milliseconds
	History archive.TransferCursor     `json:"history,omitzero"`
}

// Page is a part of one stream.
type Page struct {
	Stream Stream            `json:"stream"`
	IDs    []model.ContextID `json:"ids,omitempty"`
	Data   []byte            `json:"data,omitempty"`
	Next   Cursor            `json:"next"`
}

var logOf = map[Stream]model.Log{StreamEvents: model.LogEvent, StreamAlertLog: model.LogAlert}

func (w *Worker) readPast(ctx context.Context, s *step) (Response, error) {
	facts, _, err := w.factsOf(ctx, s)
	if err != nil {
		return Response{}, err
	}
	page := Page{Stream: s.Cursor.Stream, Next: s.Cursor}
	next, more := &page.Next, false
	switch page.Stream {
	case StreamIDs:
		var ids []model.ContextID
		for _, c := range w.ownContexts(s.path, nil) {
			ids = append(ids, c.ID)
		}
		slices.SortFunc(ids, byAge)
		page.IDs = ids[min(next.IDs, len(ids)):min(next.IDs+pageIDs, len(ids))]
		next.IDs += pageIDs
		more = next.IDs < len(ids)
	case StreamEvents, StreamAlertLog:
		log := logOf[page.Stream]
		page.Data, more, err = w.readEvents(ctx, s.path, &facts, log, &next.Events[log])
	default:
		page.Data, next.History, err = w.cfg.History.Archive().ReadTransfer(ctx, s.path, next.Since, next.History)
		more = next.History.Key != ""
	}
	if !more {
		next.Stream++
	}
	return Response{Page: page}, err
}

// readEvents encodes the next events of a tenant as pieces, and advances the cursor. Those of its probes keep
// their numbers, so that the target does not fetch them again. The others are numbered by their keys here, in a
// first piece, so that a page can be sent twice.
func (w *Worker) readEvents(ctx context.Context, tenant model.Path, facts *Facts, log model.Log, after *model.EventKey) (encoded []byte, more bool, err error) {
	isOfProbe := func(e *model.KeptEvent) bool {
		return slices.ContainsFunc(facts.Probes, func(p Probe) bool { return p.Node == e.Origin })
	}
	isOwn := map[model.ContextID]bool{}
	page, err := w.cfg.Logs.All[log].Kept.Read(ctx, eventlog.Query{After: *after, Limit: 2000, Bytes: pageEventBytes, Wanted: func(e *model.KeptEvent) bool {
		own, known := isOwn[e.Context]
		if !known {
			own = w.isOfTenant(e.Context, tenant, facts.ID)
			isOwn[e.Context] = own
		}
		return own || isOfProbe(e)
	}})
	if err != nil {
		return nil, false, err
	}

	pieces := []eventlog.Piece{pieceOf(model.EventSource{Origin: w.cfg.ID, Epoch: w.cfg.Store.Epoch()}, uint64(*after)+1, uint64(page.Reached))}
	for _, e := range page.Events {
		if isOfProbe(&e) {
			pieces = append(pieces, pieceOf(model.EventSource{Origin: e.Origin, Epoch: e.Position.Epoch}, e.Position.Number, e.Position.Number, e))
		} else {
			e.Position.Number = uint64(e.Key)
			pieces[0].Events = append(pieces[0].Events, e)
		}
	}
	*after = max(*after, page.Reached)
	if len(page.Events) > 0 {
		encoded, err = (&eventlog.Recording{Log: log, Pieces: pieces}).Marshal()
	}
	return encoded, page.Full, err
}

func pieceOf(source model.EventSource, first, last uint64, events ...model.KeptEvent) (p eventlog.Piece) {
	p.EventRange = model.EventRange{EventSource: source, First: first, Last: last, Least: model.SeverityDebug}
	p.Events = events
	return p
}

// isOfTenant reports whether an own context is or was a tenant's, and not of an earlier one of that name.
func (w *Worker) isOfTenant(id model.ContextID, path model.Path, tenant model.ContextID) bool {
	if id.Node != w.cfg.ID || subjects.IsOlder(id, tenant) {
		return false
	}
	gone, _ := w.cfg.Tree.Removed(id)
	return path.Contains(cmp.Or(append(w.cfg.Tree.ByID(id), gone.Path)...))
}

func (w *Worker) writePast(ctx context.Context, s *step) (Response, error) {
	a, err := w.arrivalOf(ctx, s)
	if err != nil {
		return Response{}, err
	}
	newIDs := func(ids []model.ContextID) ([]model.ContextID, error) { return w.newIDs(ctx, s.Tenant, a.ID.Node, ids) }
	switch {
	case s.Page.Stream == StreamIDs:
		_, err = newIDs(s.Page.IDs)
	case len(s.Page.Data) == 0:
	case s.Page.Stream == StreamHistory:
		err = w.cfg.History.Archive().StoreTransfer(ctx, s.path, s.Page.Data, newIDs)
	default:
		err = w.writeEvents(ctx, s, a)
	}
	return Response{}, err
}

// writeEvents stores events as copies. Those of removed contexts go to the home of the tenant.
func (w *Worker) writeEvents(ctx context.Context, s *step, a *arrival) error {
	r, err := eventlog.UnmarshalRecording(s.Page.Data)
	if err != nil || len(r.Pieces) == 0 {
		return err
	}
	own := &r.Pieces[0]
	original := own.Events
	err = w.translate(ctx, s.Tenant, a.ID.Node, func(t *translator) {
		home := t.id(a.ID)
		own.Origin = eventrecorder.InheritedBy(w.cfg.ID)
		own.Epoch = model.Epoch{Ordinal: home.Number, Random: home.Epoch.Random} // one for each arrival
		own.Events = nil
		for _, e := range original {
			e.Context = cmp.Or(t.known[e.Context], home)
			e.Fields = slices.Clone(e.Fields)
			for i := range e.Fields {
				e.Fields[i].Value = t.value(e.Fields[i].Value)
			}
			own.Events = append(own.Events, e)
		}
	})
	if err != nil {
		return err
	}
	return w.cfg.Logs.All[logOf[s.Page.Stream]].Copy(ctx, r.Pieces)
}
