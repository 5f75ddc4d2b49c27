package sinks

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/events/search"
	"banyan/server/internal/workflows/sinks/destination"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Limits of one batch of events.
const (
	batchEvents = 2000
	batchBytes  = 2 << 20
)

// sendEvents sends batches until it has caught up. If its time slice ends first, more is true.
func (r *runner) sendEvents(ctx context.Context) (more bool, err error) {
	log := r.log()
	for end, began := log.Last(), time.Now(); r.pos.Key < end; {
		if time.Since(began) > r.timeSlice {
			return true, nil
		}
		next := r.pos
		events, err := next.advance(ctx, log, model.TimeOf(r.Now()))
		if err != nil {
			return false, err
		}
		records, origins := r.eventRecords(events, &next)
		// Check the author after filtering: for an author who was removed meanwhile, the filter has
		// dropped all events, and the position must not pass them.
		if err := r.authorized(); err != nil {
			return false, err
		}
		if err := r.write(ctx, next, records, func(i int) source { return r.eventSource(origins[i]) }); err != nil {
			return false, err
		}
	}
	return false, nil
}

// advance reads the next events, and counts those that were lost. Keys do not reveal a gap, so it
// compares the number of events that it has seen with the numbers that the log has held and deleted.
func (p *position) advance(ctx context.Context, log *eventlog.Log, now model.Time) ([]model.KeptEvent, error) {
	page, err := log.Read(ctx, eventlog.Query{After: p.Key, Limit: batchEvents, Bytes: batchBytes})
	if err != nil {
		return nil, err
	}
	stats, err := log.Stats(ctx)
	if err != nil {
		return nil, err
	}
	if p.skipExpired(now, stats.Dropped.Sum()) {
		return nil, nil // the page may have some of those; the next call reads it again
	}

	p.Key = max(p.Key, page.Reached)
	p.Count = p.Count + uint64(len(page.Events)+len(page.Damaged))
	if n := len(page.Damaged); n > 0 {
		p.drop(now, int64(n), "%d events are damaged on disk", n)
	}

	// At the end of the log the two counts must agree.
	if held := stats.Numbered.Sum(); held != p.Count && stats.Newest <= p.Key {
		log.Mark(model.ContextID{}) // waits for a write that the statistics may have counted already
		if log.Last() <= p.Key {
			if held > p.Count {
				p.drop(now, int64(held-p.Count), "%d events are in a segment that cannot be read", held-p.Count)
			}
			p.Count = held
		}
	}
	return page.Events, nil
}

// skipExpired counts as dropped the events that the log has deleted ahead of the position, and
// reports whether there are any.
func (p *position) skipExpired(now model.Time, deleted uint64) bool {
	if deleted <= p.Count {
		return false
	}
	p.drop(now, int64(deleted-p.Count), "%d events expired before they were sent", deleted-p.Count)
	p.Count = deleted
	return true
}

// eventRecords converts the events that the sink selects and its author may see, and returns the
// event of each record. It counts in p what the author can no longer see.
func (r *runner) eventRecords(events []model.KeptEvent, p *position) (records []destination.Record, origins []*model.KeptEvent) {
	filter := r.filter // a copy, because the filter caches what was visible
	filter.Node, filter.Who = r.Searcher, r.author.Principal
	shown := func(v model.Value) model.Value { return r.Router.Shown(filter.Who, v) }
	contexts := map[model.ContextID]*tree.Context{}
	for i := range events {
		e := &events[i]
		if r.data == dataAlerts && transitionOf(e) == "" {
			continue
		}
		if !filter.Wanted(e) {
			if r.lostWithContext(e, shown) {
				p.drop(model.TimeOf(r.Now()), 1, "a context was removed before its events were sent")
			}
			continue
		}
		if filter.Where != nil && !filter.Holds(e) {
			continue
		}

		c, known := contexts[e.Context]
		if !known {
			if !filter.IsRemoved(e) { // another context may have its path
				c = r.contextAt(filter.PathOf(e))
			}
			contexts[e.Context] = c
		}
		at := eventOrigin{path: strings.TrimPrefix(filter.PathOf(e), search.GoneContext)}
		if e.Origin == r.ID {
			at.node = r.Name
		} else if c != nil && r.History.Owner(c).Node == e.Origin {
			at.node = r.History.Owner(c).Name
		}
		switch {
		case r.data != dataAlerts:
			records = append(records, eventRecord(e, r.logName(), at, shown))
		case c == nil || c.Schema.Kind == access.KindAlert: // any device can name an event alert_raised
			records = append(records, alertRecord(e, at))
		default:
			continue
		}
		origins = append(origins, e)
	}
	return records, origins
}

// lostWithContext reports whether an event would have been sent if its context were still there.
func (r *runner) lostWithContext(e *model.KeptEvent, shown func(model.Value) model.Value) bool {
	tombstone, removed := r.Tree.Removed(e.Context)
	if !removed || tombstone.Withdrawn || !r.filter.Below.Contains(tombstone.Path) {
		return false
	}
	visible := r.Router.Decide(r.author.Principal, r.Subjects.OfEvent(tombstone.Path, tombstone.Kind, e), model.RightView, false).Allowed
	return visible && r.filter.Where.Holds(&condition.Subject{KeptEvent: e, Path: tombstone.Path.String(), Shown: shown})
}

// contextAt returns nil for a context that is gone.
func (r *runner) contextAt(text string) *tree.Context {
	if path, err := model.ParsePath(text); err == nil && text != search.GoneContext {
		if c, exists := r.Tree.Lookup(path); exists {
			return &c
		}
	}
	return nil
}

// transitionOf returns raised, cleared and so on for an event that records it; otherwise "".
func transitionOf(e *model.KeptEvent) string {
	if kind, found := strings.CutPrefix(e.Name, "alert_"); found && slices.Contains(lifecycle.Kinds, kind) {
		return kind
	}
	return ""
}
