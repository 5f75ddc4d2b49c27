package search

import (
	"cmp"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
)

// pageSize returns the page size: the requested limit, or fewer if they would not fit in one
// response.
func (s *Query) pageSize(all []model.KeptEvent) int {
	size := 0
	maxBytes := cmp.Or(s.Most, eventrecorder.MostFetched)
	for i := range all[:min(len(all), s.Limit)] {
		size += all[i].Size()
		if size > maxBytes && i > 0 {
			return i
		}
	}
	return s.Limit
}

// page returns the complete part of the results, which ends where some branch may have more.
func (s *Query) page(all []model.KeptEvent, pageSize int, end model.EventPlace, branches []*branch) (found []model.KeptEvent, through model.EventPlace) {
	if !end.IsZero() {
		at := slices.IndexFunc(all, func(e model.KeptEvent) bool { return s.Before(end, e.Place()) })
		if at >= 0 {
			all = all[:at]
		}
		return all, end
	}
	more := len(all) > pageSize || slices.ContainsFunc(branches, func(b *branch) bool { return !b.through.IsZero() })
	all = all[:min(len(all), pageSize)]
	if more && len(all) > 0 {
		through = all[len(all)-1].Place()
	}
	return all, through
}

// merge sorts the results and removes duplicates. This node's own log is the first branch, so its
// copy of an event, which has a key, wins.
func (s *Query) merge(branches []*branch) (all []model.KeptEvent) {
	known := map[eventIdentity]bool{}
	for _, b := range branches {
		for i := range b.Events {
			e := &b.Events[i]
			if id := identityOf(e); !known[id] {
				known[id] = true
				all = append(all, *e)
			}
		}
	}
	slices.SortFunc(all, func(a, b model.KeptEvent) int {
		if s.Before(a.Place(), b.Place()) {
			return -1
		}
		return 1
	})
	return all
}

// cursor returns where the next page starts: after the last event returned. If the page is empty
// because everything found before the timeout was hidden, it is that time rounded to a millisecond,
// since the exact time and node are hidden too. It is never before the start of this page.
func (s *Query) cursor(events []model.KeptEvent, through model.EventPlace) model.EventPlace {
	if through.IsZero() {
		return through
	}
	if n := len(events); n > 0 {
		return events[n-1].Place()
	}
	const resolution = model.Time(time.Millisecond)
	at := through.Committed / resolution * resolution
	if s.Newest {
		at += resolution
	}
	next := model.EventPlace{Committed: max(at, 1)}
	if !s.After.IsZero() && s.Before(next, s.After) {
		return s.After
	}
	return next
}
