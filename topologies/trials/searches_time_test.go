package trials

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// pace is the duration of a request that had a deadline.
type pace struct {
	within, took time.Duration
	again        bool // it was asked for once more, since more nodes were missing than were away
}

// timely sends a query, times it, and checks which nodes are missing. On a busy machine an online
// node may miss the deadline. It is then named as missing, and the query is repeated with more time.
func (s *searched) timely(part string, q *asked, away []string, random *rand.Rand, ask func(ctx context.Context, timeout string) ([]*apiv1.MissingNode, error)) (took time.Duration) {
	want, within := q.missing(away), time.Duration(300+random.IntN(700))*time.Millisecond
	for ; ; within *= 3 {
		ctx, cancel := context.WithTimeout(s.Context(), within+5*time.Second)
		began := time.Now()
		missing, err := ask(ctx, within.String())
		p := pace{within: within, took: time.Since(began)}
		cancel()
		var names []string
		for _, m := range missing {
			names = append(names, m.GetName())
		}
		slices.Sort(names)
		known := !slices.ContainsFunc(want, func(name string) bool { return !slices.Contains(names, name) })
		p.again = err == nil && known && len(names) > len(want) && within < 15*time.Second
		s.mu.Lock()
		s.paces[part] = append(s.paces[part], p)
		s.mu.Unlock()
		if p.again {
			continue
		}
		if err != nil || !slices.Equal(names, want) {
			s.Errorf("%s asks %v within %s while %v are away: %v are missing, and not %v, %v", q.who, q.SearchRequest, within, away, missing, want, err)
		}
		for _, m := range missing {
			if p.took < within*4/5 { // else there may have been no time to look how much is known
				s.isTold(q, m)
			}
		}
		return p.took
	}
}

// copied returns the commit time of a missing node's newest event that is copied to the top and
// visible to the caller.
func (s *searched) copied(q *asked, m *apiv1.MissingNode) (newest model.Time) {
	s.mu.Lock()
	known := s.ledger[:s.settled]
	s.mu.Unlock()
	for _, d := range known {
		if d.node == m.GetName() && mayKnow(q.who, d.path()) && below(d.path(), q.Filter.GetPath()) && d.reached(allBut("hq")) {
			newest = max(newest, d.committed)
		}
	}
	return newest
}

// isTold checks the report on a missing node: where it is mounted, why it is missing, and up to when
// its events are known.
func (s *searched) isTold(q *asked, m *apiv1.MissingNode) {
	newest := s.copied(q, m)
	known, err := model.Time(0), error(nil)
	if m.GetKnown() != "" {
		known, err = model.ParseTime(m.GetKnown())
	}
	if err != nil || known < newest || !below(m.GetPath(), perches[m.GetName()].path) || !slices.Contains([]string{"down", "timeout"}, m.GetReason()) {
		s.Errorf("%s asks %v and hears that %v is missing, of which hq has events until %s", q.who, q.SearchRequest, m, newest)
	}
}

// inTime logs how long responses took, and checks that they met their deadlines.
func (s *searched) inTime() {
	s.Helper()
	for _, part := range slices.Sorted(maps.Keys(s.paces)) {
		var took, over []time.Duration
		again := 0
		for _, p := range s.paces[part] {
			took = append(took, p.took)
			if p.took > p.within/2 { // it has waited for somebody
				over = append(over, p.took-p.within)
			}
			if p.again {
				again++
			}
		}
		slices.Sort(took)
		slices.Sort(over)
		s.Logf("%s: %d answers, half within %s, 99%% within %s; %d asked again", part, len(took), took[len(took)/2], took[len(took)*99/100], again)
		if len(over) == 0 {
			continue
		}
		most, worst := over[len(over)*99/100], over[len(over)-1]
		s.Logf("%s: %d waited for who is away: behind the deadline 99%% are at most %s, and the last one is %s", part, len(over), most, worst)
		if worst > 5*time.Second || full() && (worst > 500*time.Millisecond || most > 100*time.Millisecond) { // in a short run, other tests share the machine
			s.Errorf("%s: answers do not come by their deadlines", part)
		}
	}
}
