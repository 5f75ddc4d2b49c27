package api

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Search searches events on this node and on all below it.
func (a *API) Search(ctx context.Context, q *apiv1.SearchRequest) (*apiv1.SearchResponse, error) {
	s, filter, timeout, err := a.NewSearch(ctx, q)
	if err != nil {
		return nil, err
	}
	found := s.Run(ctx, timeout)
	out := &apiv1.SearchResponse{Events: eventMessages(filter, found.Events), MoreMissing: found.More, Damaged: uint32(found.Damaged)}
	out.Gaps = search.GapMessages(found.Gaps)
	for i, e := range found.Events {
		if e.Key == 0 {
			out.Events[i].Key = ""
		}
	}
	if !found.Through.IsZero() {
		out.Cursor = searchCursor{found.Through, s.From, s.Until}.String()
	}
	for i := range found.Missing {
		out.Missing = append(out.Missing, found.Missing[i].Message())
	}
	return out, nil
}

// NewSearch parses a search request.
func (a *API) NewSearch(ctx context.Context, q *apiv1.SearchRequest) (*search.Query, *search.Filter, time.Duration, error) {
	who := auth.CallerOf(ctx).Principal
	q, err := a.applySavedSearch(who, q)
	if err != nil {
		return nil, nil, 0, err
	}
	filter, err := a.eventFilter(who, q.GetFilter())
	if err != nil {
		return nil, nil, 0, err
	}
	log, err := a.node.Logs.LogNamed(q.GetLog())
	if err != nil {
		return nil, nil, 0, err
	}
	timeout, err := searchTimeout(q.GetTimeout())
	if err != nil {
		return nil, nil, 0, err
	}
	decider := a.Router.Decider()
	s := &search.Query{
		Node: a.node.Searcher, Log: log, Below: filter.Below, Called: filter.Below, Source: filter.Source, Name: filter.Name, Text: q.GetFilter().GetText(), Where: q.GetFilter().GetWhere(), NamesPath: filter.Where.NamesPath(),
		Condition: filter.Where,
		Principal: &linkv1.Principal{Person: who.Chain.Person.Name, Node: a.node.Name},
		Reading:   a.node.Searcher.TurnsOf(who),
		Decider:   decider, Who: who,
		Shows: func(c *tree.Context) bool {
			return controller.Sees(decider, who, c) || c.Schema.Kind == access.KindAlert && decider.MayMatchBelow(who, c.Path)
		},
		Reaches: func(path model.Path) bool { return decider.MayMatchBelow(who, path) },
		Sight: func(below model.Path) search.EventSight {
			own := *filter
			own.Seen, own.Below = nil, below
			return &own
		},
	}
	s.Search, err = a.parseSearchBounds(q, log, filter)
	return s, filter, timeout, err
}

// parseSearchBounds parses a search's time range, cursor and limit.
func (a *API) parseSearchBounds(q *apiv1.SearchRequest, log *eventrecorder.Log, filter *search.Filter) (s eventlog.Search, err error) {
	s = eventlog.Search{Newest: q.GetNewest(), Least: filter.Least, Words: filter.Words, Limit: int(q.GetLimit())}
	if s.Limit == 0 {
		s.Limit = eventrecorder.UsuallyRead
	}
	if s.Limit < 1 || s.Limit > eventrecorder.MostRead {
		return s, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", s.Limit, eventrecorder.MostRead)
	}
	if s.From, err = timeOf("from", q.GetFrom()); err != nil {
		return s, err
	}
	if s.Until, err = timeOf("until", q.GetUntil()); err != nil {
		return s, err
	}
	if q.GetAfter() != "" {
		cursor, err := ParseSearchCursor(q.GetAfter())
		s.After = cursor.place
		s.From = cursor.From
		s.Until = cursor.until
		return s, err
	}
	if s.Until == 0 && !s.Newest { // otherwise paging would never end while events arrive
		s.Until = log.UntilNow()
	}
	return s, nil
}

func searchTimeout(text string) (time.Duration, error) {
	if text == "" {
		return search.UsualSearch, nil
	}
	timeout, err := model.ParseDuration(text)
	if err != nil || timeout <= 0 || timeout > search.LongestSearch {
		return 0, model.Errorf(model.KindInvalid, "a timeout of %.40q: write it like 5s, %s at most", text, search.LongestSearch)
	}
	return timeout, nil
}

// searchCursor is the end of a page, and the time range of all pages.
type searchCursor struct {
	place       model.EventPlace
	From, until model.Time
}

// String is TIME_NODE_POSITION_FROM_UNTIL, times in nanoseconds since 1970.
func (c searchCursor) String() string {
	position := model.Position{Epoch: c.place.Epoch, Number: c.place.Number}
	return strings.Join([]string{strconv.FormatInt(int64(c.place.Committed), 10), c.place.Origin.String(), position.String(), strconv.FormatInt(int64(c.From), 10), strconv.FormatInt(int64(c.until), 10)}, "_")
}

// ParseSearchCursor parses the cursor of a search response.
func ParseSearchCursor(text string) (c searchCursor, err error) {
	wrong := model.Errorf(model.KindInvalid, "%.40q is not a valid cursor: use the one from the previous page", text)
	parts := strings.Split(text, "_")
	if len(parts) != 5 {
		return c, wrong
	}
	committed, err1 := strconv.ParseInt(parts[0], 10, 64)
	node, err2 := model.ParseNodeID(parts[1])
	position, err3 := model.ParsePosition(parts[2])
	from, err4 := strconv.ParseInt(parts[3], 10, 64)
	until, err5 := strconv.ParseInt(parts[4], 10, 64)
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil || committed <= 0 || until < 0 {
		return c, wrong
	}
	return searchCursor{model.EventPlace{Committed: model.Time(committed), EventSource: model.EventSource{Origin: node, Epoch: position.Epoch}, Number: position.Number}, model.Time(from), model.Time(until)}, nil
}
