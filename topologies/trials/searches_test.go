package trials

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestSearchesAreAsByHand runs paged searches and counts at the top of a network, and compares each
// result with what the nodes have confirmed: while all is well, while a node is dead, suspended or
// cut off, and while events arrive. Events that only offline nodes have are left out, those nodes are
// named, and the response is on time. Nobody finds or counts events that they may not see.
func TestSearchesAreAsByHand(t *testing.T) {
	needs.Time(t)
	seed := seedtest.Seed(t)
	s := startSearched(t, seed)
	for range times(1, 17) {
		since := time.Now()
		for _, node := range perched {
			s.append(s.random, s.at(node), node, 50)
		}
		s.whole()
		s.settle(since)
		s.judge(s.inquire("all is well", nil))
		for _, trouble := range []struct {
			name       string
			begin, end func(node string)
		}{
			{"killed", func(node string) { s.kill(s.pid(node)) }, s.restart},
			{"paused", s.pause, func(node string) { s.signal(s.pids[node], syscall.SIGCONT) }},
			{"cut off", s.cut, s.heal},
		} {
			node := one(s.random, []string{"north", "south", "berlin", "hamburg"})
			trouble.begin(node)
			s.judge(s.inquire(trouble.name, behind(node)))
			trouble.end(node)
			t.Logf("%s was %s, and is back after %s", node, trouble.name, s.whole().Round(time.Millisecond))
			if t.Failed() {
				t.Fatalf("%s was %s", node, trouble.name)
			}
		}
		s.judge(s.whileTheyCome())
	}
	s.inTime()
}

// found is what a search has returned so far.
type found struct {
	*asked
	away   []string
	before int        // so many events were confirmed when it was asked,
	copied int        // and so many of them copied to where they are to be
	first  model.Time // when its first page had come
	events []*apiv1.Event
	whole  bool // there are no further pages
}

// inquire asks many questions, several at once. Counts are compared at once.
func (s *searched) inquire(part string, away []string) (all []*found) {
	const askers = 6
	s.parts++
	s.mu.Lock()
	known := s.ledger[:s.settled]
	s.mu.Unlock()
	var asking sync.WaitGroup
	for i := range uint64(askers) {
		random := rand.New(rand.NewPCG(s.seed, s.parts*askers+i))
		asking.Go(func() {
			for range times(10, 20) {
				q := question(random, known)
				if random.IntN(3) == 0 {
					s.count(part, q, away, random, known)
					continue
				}
				f := s.search(part, q, away, random)
				s.mu.Lock()
				all = append(all, f)
				s.mu.Unlock()
			}
		})
	}
	asking.Wait()
	return all
}

// whileTheyCome asks while each node takes in events.
func (s *searched) whileTheyCome() []*found {
	since, enough := time.Now(), make(chan struct{})
	var writers sync.WaitGroup
	for i, node := range perched {
		client, random := s.at(node), rand.New(rand.NewPCG(s.seed, s.parts<<32+uint64(i)))
		writers.Go(func() {
			for pace := time.NewTicker(50 * time.Millisecond); ; {
				select {
				case <-enough:
					pace.Stop()
					return
				case <-pace.C:
					s.append(random, client, node, 1)
				}
			}
		})
	}
	s.coming = true
	all := s.inquire("events come", nil)
	s.coming = false
	close(enough)
	writers.Wait()
	s.settle(since)
	return all
}

// search asks for some pages.
func (s *searched) search(part string, q *asked, away []string, random *rand.Rand) *found {
	s.mu.Lock()
	f := &found{asked: q, away: away, before: len(s.ledger), copied: s.settled}
	s.mu.Unlock()
	for range 4 {
		var page *apiv1.SearchResponse
		s.timely(part, q, away, random, func(ctx context.Context, timeout string) (_ []*apiv1.MissingNode, err error) {
			q.Timeout = timeout
			page, err = s.who[q.who].Events.Search(ctx, q.SearchRequest)
			return page.GetMissing(), err
		})
		if f.first == 0 {
			f.first = model.TimeOf(time.Now())
		}
		f.events = append(f.events, page.GetEvents()...)
		if q.After = page.GetCursor(); q.GetAfter() == "" {
			f.whole = true
			break
		}
	}
	return f
}

// judge compares searches with a full scan of the test's own record.
func (s *searched) judge(all []*found) {
	s.Helper()
	for _, f := range all {
		var last *noted
		there := map[*noted]*apiv1.Event{}
		for i, e := range f.events {
			d := s.known[e.GetNode()+" "+e.GetPosition()]
			if d == nil || !f.holds(d) || !d.reached(f.away) || e.GetPath() != d.path() || e.GetMessage() != d.message || e.GetSeverity() != d.severity.String() || d.committed > f.first || !f.follows(last, d) {
				s.Errorf("%s asks %v while %v are away: event %d is %v, behind %v: %v", f.who, f.SearchRequest, f.away, i, d, last, e)
				return
			}
			there[d], last = e, d
		}
		for i, d := range s.ledger[:f.before] {
			e := there[d]
			if e != nil && i < f.copied && f.Filter.GetPath() == "" && (e.GetKey() != "") != d.reached(allBut("hq")) { // elsewhere hq itself may have been slow
				s.Errorf("%s asks %v while %v are away: hq has a copy of %s, or not, and tells the opposite: %v", f.who, f.SearchRequest, f.away, d, e)
				return
			}
			if e == nil && f.holds(d) && d.reached(f.away) && (f.whole || last != nil && !f.follows(last, d)) {
				s.Errorf("%s asks %v while %v are away: among %d events, up to the end %v, there is not %v, and the last is %v", f.who, f.SearchRequest, f.away, len(f.events), f.whole, d, last)
				return
			}
		}
	}
}

// follows reports whether an event stands behind another one in an answer.
func (q *asked) follows(last, d *noted) bool {
	return last == nil || q.GetNewest() && d.order(last) < 0 || !q.GetNewest() && d.order(last) > 0
}

// missing returns the nodes that a response must name when some are offline: those with relevant
// events that the caller may see, and those on the route to them.
func (q *asked) missing(away []string) (names []string) {
	for _, node := range away {
		if slices.ContainsFunc(behind(node), func(node string) bool {
			return slices.ContainsFunc(taken, func(device string) bool {
				path := perches[node].path + device
				return mayKnow(q.who, path) && below(path, strings.TrimSuffix(q.Filter.GetPath(), "/"))
			})
		}) {
			names = append(names, node)
		}
	}
	slices.Sort(names)
	return names
}
