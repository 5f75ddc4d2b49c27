package api

import (
	"context"
	"strconv"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Read returns a page of the event log. A page ends at the requested number of events, at the size
// limit of a response, or when its time is up.
func (a *API) Read(ctx context.Context, q *apiv1.ReadRequest) (*apiv1.ReadResponse, error) {
	log, err := a.node.Logs.LogNamed(q.GetLog())
	if err != nil {
		return nil, err
	}
	who := auth.CallerOf(ctx).Principal
	filter, err := a.eventFilter(who, q.GetFilter())
	if err != nil {
		return nil, err
	}
	query := filter.Query()
	if err := parsePageRequest(&query, q, log.Kept); err != nil {
		return nil, err
	}
	page, err := a.page(ctx, who, log, query)
	if err != nil {
		return nil, err
	}
	return &apiv1.ReadResponse{
		Damaged: uint32(len(page.Damaged)) + uint32(log.Kept.LostIn(&query, page)), Events: eventMessages(filter, page.Events), Cursor: pageCursor(&query, page),
		Gaps: search.GapMessages(a.gapsOfPage(log, filter, q, page)),
	}, nil
}

// gapsOfPage returns the node's own gaps in the time of a request, as far as its page has reached.
func (a *API) gapsOfPage(log *eventrecorder.Log, filter *search.Filter, q *apiv1.ReadRequest, page *eventlog.Page) []search.Gap {
	decider := a.Router.Decider()
	s := &search.Query{Node: a.node.Searcher, Log: log, Below: filter.Below, Shows: func(c *tree.Context) bool { return controller.Sees(decider, filter.Who, c) }}
	s.From, _ = timeOf("from", q.GetFrom()) // both were parsed before
	s.Until, _ = timeOf("until", q.GetUntil())
	s.Least = filter.Least
	if n := len(page.Events); page.Full && n > 0 && q.GetNewest() {
		s.From = max(s.From, page.Events[n-1].Key.Time())
	} else if page.Full && n > 0 {
		s.Until = page.Events[n-1].Key.Time() + 1
	}
	return s.OwnGaps()
}

// parsePageRequest parses a page's bounds and limit into query.
func parsePageRequest(query *eventlog.Query, q *apiv1.ReadRequest, log *eventlog.Log) error {
	query.Newest = q.GetNewest()
	query.Limit = int(q.GetLimit())
	if query.Limit == 0 {
		query.Limit = eventrecorder.UsuallyRead
	}
	if query.Limit < 1 || query.Limit > eventrecorder.MostRead {
		return model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", query.Limit, eventrecorder.MostRead)
	}
	from, err := timeOf("from", q.GetFrom())
	if err != nil {
		return err
	}
	until, err := timeOf("until", q.GetUntil())
	if err != nil {
		return err
	}
	log.Arrived(query, from, until)
	if q.GetAfter() == "" {
		return nil
	}
	key, err := strconv.ParseInt(q.GetAfter(), 10, 64)
	if err != nil || key < 1 {
		return model.Errorf(model.KindInvalid, "%.40q is not a valid cursor: use the one from the previous page", q.GetAfter())
	}
	if query.Newest {
		query.Before = model.EventKey(key)
	} else {
		query.After = model.EventKey(key)
	}
	return nil
}

// page reads a page when it is the caller's turn; otherwise repeated queries for rare events could
// scan the whole log many times at once. On timeout it returns what it has found, so a page may be
// empty although more follow.
func (a *API) page(ctx context.Context, who access.Principal, log *eventrecorder.Log, q eventlog.Query) (*eventlog.Page, error) {
	waiting, cancel := context.WithTimeout(ctx, search.LongestSearch)
	defer cancel()
	turns := a.node.Searcher.TurnsOf(who)
	if err := turns.Enter(waiting); err != nil {
		return nil, &model.Error{Kind: model.KindOf(err), Op: "read events", Detail: "the log was busy with other queries", Remedy: "try again later, with fewer queries at once", Err: err}
	}
	defer turns.Leave()
	reading, stop := context.WithTimeout(ctx, search.UsualSearch)
	defer stop()
	page, err := log.Kept.Read(reading, q)
	if err == nil || reading.Err() == nil || ctx.Err() != nil {
		return page, err
	}
	if page.Reached == 0 {
		return nil, &model.Error{Kind: model.KindTimeout, Op: "read events", Detail: "the log did not answer within " + search.UsualSearch.String(), Remedy: "narrow the query by time or severity", Err: err}
	}
	return page, nil
}

// pageCursor returns the start of the next page: after the last returned event. If the page timed
// out empty, it is where reading stopped, rounded to a millisecond, because the exact time of a
// hidden event must not leak.
func pageCursor(q *eventlog.Query, page *eventlog.Page) string {
	if !page.Full {
		return ""
	}
	next := page.Reached
	if n := len(page.Events); n > 0 {
		next = page.Events[n-1].Key
	} else {
		const precision = model.Time(time.Millisecond)
		at := page.Reached.Time() / precision * precision
		if before := model.EventKeyAt(at + precision); q.Newest && (q.Before == 0 || before < q.Before) {
			next = before
		} else if after := model.EventKeyAt(at) - 1; !q.Newest && after > q.After {
			next = after
		}
	}
	return strconv.FormatInt(int64(next), 10)
}
