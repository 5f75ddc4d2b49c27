package search

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Limits of a search.
const (
	UsualSearch   = 5 * time.Second // default timeout
	LongestSearch = time.Minute     // maximum timeout
	// MostSearches is how many searches of local users read the logs at once; others wait. Waiting
	// for other nodes does not count.
	MostSearches   = 16
	MostOfPerson   = 4    // how many of MostSearches one user may run, so that others get their turn
	MostOfConsumer = 5    // extra searches per consumer of an export: above MostOfPerson, and at about 4 MiB each within a peer's budget
	MostAsked      = 64   // searches in progress per consumer; as many more may queue before their conditions are compiled
	MostMissing    = 1000 // missing nodes listed by name
	// minAsked is the minimum number of events requested from each node. A node that has more for
	// the page is asked again.
	minAsked = 16
)

// Query searches events on this node and the nodes below it, for a local user or for a consumer
// that forwards a user's search. Each node answers for itself and, from its copies, for nodes that
// it cannot reach. Duplicates are removed. The result therefore has everything that reachable nodes
// store and export, and names the nodes that did not answer.
type Query struct {
	eventlog.Search // the query for each log, without Wanted and Where

	Node         *Searcher
	Log          *eventrecorder.Log
	Below        model.Path // only contexts at and below this path
	Called       model.Path // the original caller's path for Below
	Source, Name string
	Text, Where  string               // the search text and condition, unparsed, to forward to other nodes
	Condition    *condition.Condition // Where, parsed; nil for none
	NamesPath    bool                 // the condition refers to the path
	Asked        []model.NodeID
	Principal    *linkv1.Principal // the caller, as sent to other nodes
	Reading      Turns             // acquired before reading the log
	Gathered     *atomic.Int64     // bytes held by all searches of its consumer; nil for a local user
	Most         int               // response size limit; 0 for eventrecorder.MostFetched
	share        int               // response size limit for each node asked

	// Decider and Who tell on which mounts the caller is restricted. If Decider is nil, on none.
	Decider *access.Decider
	Who     access.Principal

	Shows func(*tree.Context) bool // whether the caller may see a context; must not call the tree
	// Blind hides the targets of references from conditions. Only the caller's own node can decide
	// whether the caller may see them.
	Blind   bool
	Reaches func(model.Path) bool             // false if the caller certainly sees nothing at or below a path
	Sight   func(below model.Path) EventSight // the caller's filter for events at and below a path
}

// EventSight decides which events a caller asks for and may see. It is not safe for concurrent use.
type EventSight interface {
	// Knows reports whether the caller may see an event, regardless of the query.
	Knows(*model.KeptEvent) bool
	// Wanted is the fast check. It may rewrite the event into the form that the caller sees.
	Wanted(*model.KeptEvent) bool
	// Holds evaluates the condition, which may be slow.
	Holds(*model.KeptEvent) bool
}

// searchAnswer is what was found before the timeout.
type searchAnswer struct {
	Events  []model.KeptEvent // in the requested order
	Through model.EventPlace  // more may follow this place; zero if not
	Responses
	Missing []MissingNode
	More    uint32 // number of further missing nodes that are not listed by name
	Gaps    []Gap
	Damaged int
}

// Run searches, and returns by the timeout.
func (s *Query) Run(ctx context.Context, timeout time.Duration) searchAnswer {
	began := time.Now()
	gatherCtx, cancel := context.WithTimeout(ctx, timeout*9/10)
	defer cancel()
	budget := &memoryBudget{all: &s.Node.gathered, consumer: s.Gathered}
	defer budget.release()
	local := &branch{ask: s.localBranch(), budget: budget}
	mounts := s.Node.remote.Search(s)
	branches := []*branch{local}
	for _, m := range mounts {
		branches = append(branches, &branch{ask: m.Ask, budget: budget})
	}
	s.share = budget.share(len(mounts))
	a := searchAnswer{}
	a.Events, a.Through = s.gather(gatherCtx, branches)
	a.Through = s.cursor(a.Events, a.Through)
	for i, b := range branches {
		a.Damaged += b.damaged
		if i > 0 {
			mounts[i-1].Nodes = b.nodes
			mounts[i-1].More = b.more
			mounts[i-1].Outcome = b.outcome
		}
	}
	a.Responses = Responses{s.withLosses(local.outcome), mounts}
	missingCtx, cancel := context.WithTimeout(ctx, max(timeout*19/20-time.Since(began), timeout/20))
	defer cancel()
	a.Missing, a.More = s.Missing(missingCtx, &a.Responses, a.Events)
	a.Gaps = s.gaps(mounts, a.Missing, a.Through)
	return a
}

// localBranch queries this node's own log, which includes copies of other nodes' events.
func (s *Query) localBranch() askBranch {
	sight := s.Sight(s.Below)
	return func(ctx context.Context, after model.EventPlace, limit int) branchAnswer {
		q := s.Search
		q.After = after
		q.Limit = limit
		q.Wanted = sight.Wanted
		q.Pushdown = pushdown(s.Source, s.Name, s.Condition, s.Blind)
		if s.Where != "" {
			q.Where = sight.Holds
		}
		end, err := s.beginReading(ctx)
		if err != nil {
			return branchAnswer{Err: err}
		}
		defer end()
		found, err := s.Log.Kept.Search(ctx, q)
		a := branchAnswer{Events: found.Events, damaged: found.Damaged, Err: err}
		if err == nil && found.More {
			a.through = found.Events[len(found.Events)-1].Place()
		}
		return a
	}
}

// Turns is a list of semaphores that limit concurrent log reads.
type Turns []chan struct{}

// Enter acquires all the semaphores. On success the caller must call Leave.
func (t Turns) Enter(ctx context.Context) error {
	for i, reading := range t {
		select {
		case reading <- struct{}{}:
		case <-ctx.Done():
			t[:i].Leave()
			return ctx.Err()
		}
	}
	return nil
}

// Leave releases all the semaphores.
func (t Turns) Leave() {
	for _, reading := range t {
		<-reading
	}
}

// askBranch fetches the next events after a place.
type askBranch func(ctx context.Context, after model.EventPlace, limit int) branchAnswer

// branchAnswer is one answer of a branch.
type branchAnswer struct {
	Events  []model.KeptEvent
	through model.EventPlace // complete up to here, and more may follow; zero at the end
	nodes   map[model.NodeID]linkv1.SearchOutcome
	more    uint32 // number of further missing nodes that are not listed by name
	damaged int
	Err     error
}

// branch is one source of results: this node's own log, or a mounted node.
type branch struct {
	ask    askBranch
	budget *memoryBudget

	branchAnswer                      // everything received so far
	stuck        bool                 // this node must not be asked again for this page
	outcome      linkv1.SearchOutcome // result of the first request, which covers the whole range
}

// next fetches the branch's next answer. If a follow-up request times out, the page ends where the
// branch's results do. The same applies if a node behind it stops answering, since that node would
// be absent from the rest without being reported as missing.
func (b *branch) next(ctx context.Context, after model.EventPlace, limit int) {
	first := b.through.IsZero()
	if !first {
		after = b.through
	}
	a := b.ask(ctx, after, limit)
	b.damaged += a.damaged
	if !first && a.Err == nil && b.hasNewlyMissing(a.nodes) {
		b.stuck = true
		return
	}
	if a.Err != nil {
		b.stuck = true
		if first {
			b.outcome, b.Events = outcomeOfSearch(a.Err), a.Events
		}
		return
	}
	b.stuck = b.budget.truncate(&a)
	b.Events = append(b.Events, a.Events...)
	b.through = a.through
	if first {
		b.outcome = SearchAnswered
		b.nodes = a.nodes
		b.more = a.more
	}
}

// hasNewlyMissing reports whether a node is missing now that was not when the page began.
func (b *branch) hasNewlyMissing(now map[model.NodeID]linkv1.SearchOutcome) bool {
	for id, outcome := range now {
		if before, known := b.nodes[id]; outcome != SearchAnswered && (!known || before == SearchAnswered) {
			return true
		}
	}
	return false
}

// gather queries all branches, and repeats for those whose results end before the page is full, as
// happens when their events are hidden from the caller.
func (s *Query) gather(ctx context.Context, branches []*branch) (found []model.KeptEvent, through model.EventPlace) {
	pending := branches
	for limit := max(minAsked, 4*s.Limit/len(branches)); ; limit = min(8*limit, eventrecorder.MostRead) {
		var asking sync.WaitGroup
		for _, b := range pending {
			count := min(limit, eventrecorder.MostRead)
			if b.through.IsZero() && (b == branches[0] || count > s.Limit) {
				count = s.Limit // the local log is queried only once
			}
			asking.Go(func() { b.next(ctx, s.After, count) })
		}
		asking.Wait()
		all := s.merge(branches)
		pageSize := s.pageSize(all)
		pending, through = nil, model.EventPlace{}
		for _, b := range branches {
			if b.through.IsZero() || len(all) >= pageSize && !s.Before(b.through, all[pageSize-1].Place()) {
				continue
			}
			if through.IsZero() || s.Before(b.through, through) {
				through = b.through
			}
			if !b.stuck {
				pending = append(pending, b)
			}
		}
		if len(pending) > 0 && ctx.Err() == nil {
			continue
		}
		return s.page(all, pageSize, through, branches)
	}
}
