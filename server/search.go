package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/store"
	"banyan/tree"
)

// Limits of a search.
const (
	usualSearch   = 5 * time.Second
	longestSearch = time.Minute
	// mostSearches is how many go through the logs at once for people. Others wait. Who waits for other nodes does not count.
	mostSearches   = 16
	mostOfPerson   = 4    // of them for one person: others get their answers, too
	mostOfConsumer = 5    // and besides them for each consumer of an export: more than one person above has, and at some 4 MiB each no more than a neighbour may cost
	mostAsked      = 64   // are under way for each such consumer, also those that wait for other nodes; as many more wait before their conditions are compiled
	mostMissing    = 1000 // nodes that are named
	// leastAsked is how many events each of many nodes is asked for at least: one that has more of the page is asked again.
	leastAsked = 16
)

// search looks for events at this node and at those below it: for somebody who is logged in here, or for a node above that asks on for somebody. Each node that is
// asked answers for itself, and from what it has copied for those that it cannot ask. What several have is told once. So an answer has everything that a node which can
// be reached has and shows; of the others it is said who they are.
type search struct {
	store.EventSearch // what each log is asked, without Wanted and Where

	node         *Searcher
	log          *events
	below        model.Path // of contexts at and below it
	called       model.Path // what below is called by who asked first
	source, name string
	text, where  string // as they were given, for other nodes
	namesPath    bool   // the condition does
	asked        []model.NodeID
	principal    *linkv1.Principal // as other nodes are told who asks
	reading      turns             // that it has to wait for before it goes through the log
	gathered     *atomic.Int64     // bytes that all searches of its consumer hold; nil for one of a person
	most         int               // bytes that its answer may have; 0 is mostFetched
	share        int               // bytes that each node may answer with

	shows func(*tree.Context) bool // whether whoever asks may see a context; it must not call the tree
	// blind has conditions know nothing of what events refer to: only the node where somebody asked can say what they may know of it.
	blind   bool
	reaches func(model.Path) bool             // whether they may see something at or below a path; where it is false, they certainly do not
	sight   func(below model.Path) eventSight // of what they may see at and below a path
}

// eventSight says which events somebody looks for and may know of. It is for one goroutine.
type eventSight interface {
	// knows reports whether that somebody may know of an event, whatever it is.
	knows(*model.KeptEvent) bool
	// wanted is quick. It may turn what an event says into what that somebody knows of it.
	wanted(*model.KeptEvent) bool
	// holds decides by a condition, which may take long.
	holds(*model.KeptEvent) bool
}

// searchAnswer is what was found in time.
type searchAnswer struct {
	events  []model.KeptEvent // in the order that was asked for
	through model.EventPlace  // there may be more behind it; the zero place where there is not
	responses
	missing []missingNode
	more    uint32 // nodes that are missing, too, and not named
	damaged int
}

// run searches, and answers when the time is over at the latest.
func (s *search) run(ctx context.Context, timeout time.Duration) searchAnswer {
	began := time.Now()
	gathering, cancel := context.WithTimeout(ctx, timeout*9/10)
	defer cancel()
	room := &searchRoom{all: &s.node.gathered, consumer: s.gathered}
	defer room.leave()
	here, mounts := &branch{ask: s.here(), room: room}, s.node.remote.Search(s)
	branches := []*branch{here}
	for _, m := range mounts {
		branches = append(branches, &branch{ask: m.ask, room: room})
	}
	s.share = room.share(len(mounts))
	a := searchAnswer{}
	a.events, a.through = s.gather(gathering, branches)
	a.through = s.cursor(a.events, a.through)
	for i, b := range branches {
		a.damaged += b.damaged
		if i > 0 {
			mounts[i-1].nodes, mounts[i-1].more, mounts[i-1].outcome = b.nodes, b.more, b.outcome
		}
	}
	a.responses = responses{here.outcome, mounts}
	looking, cancel := context.WithTimeout(ctx, max(timeout*19/20-time.Since(began), timeout/20))
	defer cancel()
	a.missing, a.more = s.missing(looking, &a.responses, a.events)
	return a
}

// here asks this node's own log, in which are copies of others' events, too.
func (s *search) here() askBranch {
	sight := s.sight(s.below)
	return func(ctx context.Context, after model.EventPlace, limit int) branchAnswer {
		q := s.EventSearch
		q.After, q.Limit, q.Wanted = after, limit, sight.wanted
		if s.where != "" {
			q.Where = sight.holds
		}
		if err := s.reading.enter(ctx); err != nil {
			return branchAnswer{err: err}
		}
		defer s.reading.leave()
		found, err := s.log.kept.Search(ctx, q)
		a := branchAnswer{events: found.Events, damaged: found.Damaged, err: err}
		if err == nil && found.More {
			a.through = found.Events[len(found.Events)-1].Place()
		}
		return a
	}
}

// turns have who goes through the logs now, each as many as it has room for.
type turns []chan struct{}

// enter waits until there is room in all of them; then leave has to be called.
func (t turns) enter(ctx context.Context) error {
	for i, reading := range t {
		select {
		case reading <- struct{}{}:
		case <-ctx.Done():
			t[:i].leave()
			return ctx.Err()
		}
	}
	return nil
}

func (t turns) leave() {
	for _, reading := range t {
		<-reading
	}
}

// askBranch asks for the next events behind a place.
type askBranch func(ctx context.Context, after model.EventPlace, limit int) branchAnswer

type branchAnswer struct {
	events  []model.KeptEvent
	through model.EventPlace // all up to here was told, and there may be more; the zero place where there is not
	nodes   map[model.NodeID]linkv1.SearchOutcome
	more    uint32 // nodes that are missing besides those
	damaged int
	err     error
}

// branch is one way to events: this node's own log, or a node that is mounted here.
type branch struct {
	ask  askBranch
	room *searchRoom

	branchAnswer                      // all that has come
	stuck        bool                 // it does not answer any more
	outcome      linkv1.SearchOutcome // how it has answered when it was asked first, for all that there is
}

// next takes in the next answer. One that has answered once and does not in time again has told what it has up to a place: the page ends there. So it does where somebody behind it
// has fallen silent, who would be missing from the rest and is not named.
func (b *branch) next(ctx context.Context, after model.EventPlace, limit int) {
	first := b.through.IsZero()
	if !first {
		after = b.through
	}
	a := b.ask(ctx, after, limit)
	b.damaged += a.damaged
	if !first && a.err == nil && b.fellSilent(a.nodes) {
		b.stuck = true
		return
	}
	if a.err != nil {
		b.stuck = true
		if first {
			b.outcome, b.events = outcomeOfSearch(a.err), a.events
		}
		return
	}
	b.stuck = b.room.cut(&a)
	b.events, b.through = append(b.events, a.events...), a.through
	if first {
		b.outcome, b.nodes, b.more = searchAnswered, a.nodes, a.more
	}
}

// fellSilent reports whether somebody is missing now who was not when the page began.
func (b *branch) fellSilent(now map[model.NodeID]linkv1.SearchOutcome) bool {
	for id, outcome := range now {
		if before, told := b.nodes[id]; outcome != searchAnswered && (!told || before == searchAnswered) {
			return true
		}
	}
	return false
}

// gather asks all, and those again whose answers end before there is enough: since what they tell may not be for whoever asks.
func (s *search) gather(ctx context.Context, branches []*branch) (found []model.KeptEvent, through model.EventPlace) {
	pending := branches
	for limit := max(leastAsked, 4*s.Limit/len(branches)); ; limit = min(8*limit, mostRead) {
		var asking sync.WaitGroup
		for _, b := range pending {
			most := min(limit, mostRead)
			if b.through.IsZero() && (b == branches[0] || most > s.Limit) {
				most = s.Limit // of this node's own log there is one answer only
			}
			asking.Go(func() { b.next(ctx, s.After, most) })
		}
		asking.Wait()
		all := s.merge(branches)
		enough := s.enough(all)
		pending, through = nil, model.EventPlace{}
		for _, b := range branches {
			if b.through.IsZero() || len(all) >= enough && !s.Before(b.through, all[enough-1].Place()) {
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
		return s.page(all, enough, through, branches)
	}
}
