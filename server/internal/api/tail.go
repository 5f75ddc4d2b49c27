package api

import (
	"context"
	"slices"
	"strconv"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/auth"
	"banyan/server/internal/eventlog"
	"banyan/server/internal/search"
	"banyan/store"

	"connectrpc.com/connect"
)

// Tail sends events as they come. Who is slower than they come gets all of them all the same, later: they are read from the log. Who was cut off and comes again with the last
// cursor misses none that the log still has, and gets none twice.
func (a *API) Tail(ctx context.Context, q *apiv1.TailRequest, to *connect.ServerStream[apiv1.TailResponse]) error {
	return a.TailTo(ctx, q, to.Send)
}

// TailTo is Tail, whoever the messages go to.
func (a *API) TailTo(ctx context.Context, q *apiv1.TailRequest, send func(*apiv1.TailResponse) error) error {
	ctx, leave, err := a.enterStream(ctx)
	if err != nil {
		return err
	}
	defer leave()
	log, err := a.node.Logs.LogNamed(q.GetLog())
	if err != nil {
		return err
	}
	filter, err := a.eventFilter(auth.CallerOf(ctx).Principal, q.GetFilter())
	if err != nil {
		return err
	}
	first, after, err := a.tailBegins(ctx, filter, log, q)
	if err == nil {
		err = send(first) // also without events: it has begun
	}
	if err != nil {
		return err
	}
	contexts := eventlog.NewAwaited(a.node.Env)
	for behind := q.GetAfter() != ""; ; { // then all of the log may have to be gone through
		came := log.Came.Next()
		filter.Seen = nil // rights may have changed
		page, again, err := a.readOn(ctx, filter, log, contexts, after, behind)
		if err != nil {
			return err
		}
		after = max(after, page.Reached)
		if len(page.Events) > 0 {
			if err := send(tailed(filter, page.Events)); err != nil {
				return err
			}
		}
		if behind = page.Full; !behind {
			select {
			case <-came:
			case <-again:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

// readOn reads what came behind an event, up to the first one whose context may still come. Then again says when to look whether it has.
func (a *API) readOn(ctx context.Context, f *search.Filter, log *eventlog.Log, contexts *eventlog.Awaited, after model.EventKey, behind bool) (page *store.EventPage, again <-chan time.Time, err error) {
	held := model.EventKey(0)
	q := f.Query()
	q.After, q.Limit = after, eventlog.UsuallyRead
	q.Wanted = func(e *model.KeptEvent) bool {
		if held > 0 || !f.Names(e) {
			return false
		}
		path := f.PathOf(e.Context)
		if (path == "" || path == search.GoneContext) && contexts.Holds(e) {
			held = e.Key
			return false
		}
		return path != ""
	}
	page, err = a.tailPage(ctx, f, log, q, behind)
	if err == nil && held > 0 {
		page.Reached, page.Full, again = min(page.Reached, held-1), false, time.After(eventlog.LookAgain)
	}
	return page, again, err
}

// tailBegins is what is told first, and the event behind which the rest is.
func (a *API) tailBegins(ctx context.Context, f *search.Filter, log *eventlog.Log, q *apiv1.TailRequest) (first *apiv1.TailResponse, after model.EventKey, err error) {
	count := int(q.GetLast())
	if q.GetLast() > eventlog.MostRead {
		return nil, 0, model.Errorf(model.KindInvalid, "the last %d: at most %d are told first", q.GetLast(), eventlog.MostRead)
	}
	after = log.Kept.Last()
	if q.GetAfter() != "" {
		key, err := strconv.ParseInt(q.GetAfter(), 10, 64)
		if err != nil || key < 0 {
			return nil, 0, model.Errorf(model.KindInvalid, "%.40q is no cursor: it is what came last", q.GetAfter())
		}
		if model.EventKey(key) <= after {
			return &apiv1.TailResponse{Cursor: q.GetAfter()}, model.EventKey(key), nil
		}
		count = 0 // the log was brought back from a backup, and goes on from here
	}
	first, err = a.newest(ctx, f, log, after, count)
	return first, after, err
}

// tailPage reads events when it is the caller's turn, or at once where only few can have come.
func (a *API) tailPage(ctx context.Context, f *search.Filter, log *eventlog.Log, q store.EventQuery, many bool) (*store.EventPage, error) {
	if many {
		return a.page(ctx, f.Who, log, q)
	}
	return log.Kept.Read(ctx, q)
}

// newest are so many of the newest events, up to one, or fewer where they are long or take long to be found. Exactly when that came is not for who may not see it: where there is none to tell, the cursor lies shortly before it.
func (a *API) newest(ctx context.Context, f *search.Filter, log *eventlog.Log, upTo model.EventKey, count int) (*apiv1.TailResponse, error) {
	const about = model.Time(time.Millisecond)
	shortly := model.EventKeyAt(upTo.Time() / about * about)
	q := f.Query()
	q.Before, q.Newest, q.Limit = upTo+1, true, count
	if count == 0 {
		q.After, q.Limit = shortly, 1
	}
	page, err := a.tailPage(ctx, f, log, q, count > 0)
	if err != nil {
		return nil, err
	}
	if len(page.Events) == 0 {
		return &apiv1.TailResponse{Cursor: strconv.FormatInt(int64(shortly), 10)}, nil
	}
	slices.Reverse(page.Events)
	m := tailed(f, page.Events)
	if count == 0 {
		m.Events = nil
	}
	return m, nil
}

// tailed are some events as they are told. The last one is the cursor: how far the log was read, those included that are not for the caller, is not told.
func tailed(f *search.Filter, events []model.KeptEvent) *apiv1.TailResponse {
	return &apiv1.TailResponse{Events: eventMessages(f, events), Cursor: strconv.FormatInt(int64(events[len(events)-1].Key), 10)}
}
