package api

import (
	"context"
	"slices"
	"strconv"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"

	"connectrpc.com/connect"
)

// Tail streams events as they arrive. A slow reader still gets all of them, because they are read
// from the log. A client that reconnects with the last cursor gets each remaining event exactly
// once, as long as the log has it.
func (a *API) Tail(ctx context.Context, q *apiv1.TailRequest, to *connect.ServerStream[apiv1.TailResponse]) error {
	return a.TailTo(ctx, q, to.Send)
}

// TailTo implements Tail for any transport.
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
	first, after, err := a.tailStart(ctx, filter, log, q)
	if err == nil {
		err = send(first) // even without events, to confirm the start
	}
	if err != nil {
		return err
	}
	contexts := eventrecorder.NewAwaited(a.node.Env)
	for behind := q.GetAfter() != ""; ; { // catching up may scan the whole log
		appended := log.Came.Next()
		filter.Seen = nil // rights may have changed
		page, retry, err := a.readAfter(ctx, filter, log, contexts, after, behind)
		if err != nil {
			return err
		}
		after = max(after, page.Reached)
		if len(page.Events) > 0 {
			if err := send(tailResponse(filter, page.Events)); err != nil {
				return err
			}
		}
		if behind = page.Full; !behind {
			select {
			case <-appended:
			case <-retry:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

// readAfter reads the events after a key, up to the first one whose context is not in the tree yet.
// If there is such an event, the channel retry fires when it is time to check again.
func (a *API) readAfter(ctx context.Context, f *search.Filter, log *eventrecorder.Log, contexts *eventrecorder.Awaited, after model.EventKey, behind bool) (page *eventlog.Page, retry <-chan time.Time, err error) {
	held := model.EventKey(0)
	q := f.Query()
	q.After, q.Limit = after, eventrecorder.UsuallyRead
	q.Wanted = func(e *model.KeptEvent) bool {
		if held > 0 || !f.Names(e) {
			return false
		}
		path := f.PathOf(e)
		if (path == "" || path == search.GoneContext) && contexts.Holds(e) {
			held = e.Key
			return false
		}
		return f.Wanted(e)
	}
	page, err = a.tailPage(ctx, f, log, q, behind)
	if err == nil && held > 0 {
		page.Reached, page.Full = min(page.Reached, held-1), false
		retry = time.After(eventrecorder.LookAgain)
	}
	return page, retry, err
}

// tailStart returns the first message, and the key after which the stream continues.
func (a *API) tailStart(ctx context.Context, f *search.Filter, log *eventrecorder.Log, q *apiv1.TailRequest) (first *apiv1.TailResponse, after model.EventKey, err error) {
	count := int(q.GetLast())
	if q.GetLast() > eventrecorder.MostRead {
		return nil, 0, model.Errorf(model.KindInvalid, "cannot start with the last %d events: the maximum is %d", q.GetLast(), eventrecorder.MostRead)
	}
	after = log.Kept.Last()
	if q.GetAfter() != "" {
		key, err := strconv.ParseInt(q.GetAfter(), 10, 64)
		if err != nil || key < 0 {
			return nil, 0, model.Errorf(model.KindInvalid, "%.40q is not a valid cursor: use the last one received", q.GetAfter())
		}
		if model.EventKey(key) <= after {
			return &apiv1.TailResponse{Cursor: q.GetAfter()}, model.EventKey(key), nil
		}
		count = 0 // the log was restored from a backup, so continue from its end
	}
	first, err = a.newest(ctx, f, log, after, count)
	return first, after, err
}

// tailPage reads events. It waits for the caller's turn only if there may be many.
func (a *API) tailPage(ctx context.Context, f *search.Filter, log *eventrecorder.Log, q eventlog.Query, many bool) (*eventlog.Page, error) {
	if many {
		return a.page(ctx, f.Who, log, q)
	}
	return log.Kept.Read(ctx, q)
}

// newest returns up to count of the newest events through upTo; fewer if they are large or slow to
// find. If there is none, the cursor is rounded down to a millisecond, because the exact time of a
// hidden event must not leak.
func (a *API) newest(ctx context.Context, f *search.Filter, log *eventrecorder.Log, upTo model.EventKey, count int) (*apiv1.TailResponse, error) {
	const precision = model.Time(time.Millisecond)
	roundedKey := model.EventKeyAt(upTo.Time() / precision * precision)
	q := f.Query()
	q.Before = upTo + 1
	q.Newest = true
	q.Limit = count
	if count == 0 {
		q.After, q.Limit = roundedKey, 1
	}
	page, err := a.tailPage(ctx, f, log, q, count > 0)
	if err != nil {
		return nil, err
	}
	if len(page.Events) == 0 {
		return &apiv1.TailResponse{Cursor: strconv.FormatInt(int64(roundedKey), 10)}, nil
	}
	slices.Reverse(page.Events)
	m := tailResponse(f, page.Events)
	if count == 0 {
		m.Events = nil
	}
	return m, nil
}

// tailResponse makes a message of events. Its cursor is the last of them, not how far the log was
// read, which would reveal hidden events.
func tailResponse(f *search.Filter, events []model.KeptEvent) *apiv1.TailResponse {
	return &apiv1.TailResponse{Events: eventMessages(f, events), Cursor: strconv.FormatInt(int64(events[len(events)-1].Key), 10)}
}
