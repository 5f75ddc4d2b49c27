package search

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/condition"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/eventlog"
	"banyan/store"
	"banyan/tree"
)

// Limits of a search.
const (
	UsualSearch   = 5 * time.Second
	LongestSearch = time.Minute
	// MostSearches is how many go through the logs at once for people. Others wait. Who waits for other nodes does not count.
	MostSearches   = 16
	MostOfPerson   = 4    // of them for one person: others get their answers, too
	MostOfConsumer = 5    // and besides them for each consumer of an export: more than one person above has, and at some 4 MiB each no more than a neighbour may cost
	MostAsked      = 64   // are under way for each such consumer, also those that wait for other nodes; as many more wait before their conditions are compiled
	MostMissing    = 1000 // nodes that are named
	// leastAsked is how many events each of many nodes is asked for at least: one that has more of the page is asked again.
	leastAsked = 16
)

// Query looks for events at this node and at those below it: for somebody who is logged in here, or for a node above that asks on for somebody. Each node that is
// asked answers for itself, and from what it has copied for those that it cannot ask. What several have is told once. So an answer has everything that a node which can
// be reached has and shows; of the others it is said who they are.
type Query struct {
	store.EventSearch // what each log is asked, without Wanted and Where

	Node         *Searcher
	Log          *eventlog.Log
	Below        model.Path // of contexts at and below it
	Called       model.Path // what below is called by who asked first
	Source, Name string
	Text, Where  string               // as they were given, for other nodes
	Condition    *condition.Condition // Where, parsed; nil for none
	NamesPath    bool                 // the condition does
	Asked        []model.NodeID
	Principal    *linkv1.Principal // as other nodes are told who asks
	Reading      Turns             // that it has to wait for before it goes through the log
	Gathered     *atomic.Int64     // bytes that all searches of its consumer hold; nil for one of a person
	Most         int               // bytes that its answer may have; 0 is mostFetched
	share        int               // bytes that each node may answer with

	Shows func(*tree.Context) bool // whether whoever asks may see a context; it must not call the tree
	// Blind has conditions know nothing of what events refer to: only the node where somebody asked can say what they may know of it.
	Blind   bool
	Reaches func(model.Path) bool             // whether they may see something at or below a path; where it is false, they certainly do not
	Sight   func(below model.Path) EventSight // of what they may see at and below a path
}

// EventSight says which events somebody looks for and may know of. It is for one goroutine.
type EventSight interface {
	// Knows reports whether that somebody may know of an event, whatever it is.
	Knows(*model.KeptEvent) bool
	// Wanted is quick. It may turn what an event says into what that somebody knows of it.
	Wanted(*model.KeptEvent) bool
	// Holds decides by a condition, which may take long.
	Holds(*model.KeptEvent) bool
}

// searchAnswer is what was found in time.
type searchAnswer struct {
	Events  []model.KeptEvent // in the order that was asked for
	Through model.EventPlace  // there may be more behind it; the zero place where there is not
	Responses
	Missing []MissingNode
	More    uint32 // nodes that are missing, too, and not named
	Damaged int
}

// Run searches, and answers when the time is over at the latest.
func (s *Query) Run(ctx context.Context, timeout time.Duration) searchAnswer {
	began := time.Now()
	gathering, cancel := context.WithTimeout(ctx, timeout*9/10)
	defer cancel()
	room := &searchRoom{all: &s.Node.gathered, consumer: s.Gathered}
	defer room.leave()
	here, mounts := &branch{ask: s.here(), room: room}, s.Node.remote.Search(s)
	branches := []*branch{here}
	for _, m := range mounts {
		branches = append(branches, &branch{ask: m.Ask, room: room})
	}
	s.share = room.share(len(mounts))
	a := searchAnswer{}
	a.Events, a.Through = s.gather(gathering, branches)
	a.Through = s.cursor(a.Events, a.Through)
	for i, b := range branches {
		a.Damaged += b.damaged
		if i > 0 {
			mounts[i-1].Nodes, mounts[i-1].More, mounts[i-1].Outcome = b.nodes, b.more, b.outcome
		}
	}
	a.Responses = Responses{here.outcome, mounts}
	looking, cancel := context.WithTimeout(ctx, max(timeout*19/20-time.Since(began), timeout/20))
	defer cancel()
	a.Missing, a.More = s.Missing(looking, &a.Responses, a.Events)
	return a
}

// here asks this node's own log, in which are copies of others' events, too.
func (s *Query) here() askBranch {
	sight := s.Sight(s.Below)
	return func(ctx context.Context, after model.EventPlace, limit int) branchAnswer {
		q := s.EventSearch
		q.After, q.Limit, q.Wanted = after, limit, sight.Wanted
		q.Pushdown = pushdown(s.Source, s.Name, s.Condition, s.Blind)
		if s.Where != "" {
			q.Where = sight.Holds
		}
		if err := s.Reading.Enter(ctx); err != nil {
			return branchAnswer{Err: err}
		}
		defer s.Reading.Leave()
		found, err := s.Log.Kept.Search(ctx, q)
		a := branchAnswer{Events: found.Events, damaged: found.Damaged, Err: err}
		if err == nil && found.More {
			a.through = found.Events[len(found.Events)-1].Place()
		}
		return a
	}
}

// Turns have who goes through the logs now, each as many as it has room for.
type Turns []chan struct{}

// Enter waits until there is room in all of them; then leave has to be called.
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

func (t Turns) Leave() {
	for _, reading := range t {
		<-reading
	}
}

// askBranch asks for the next events behind a place.
type askBranch func(ctx context.Context, after model.EventPlace, limit int) branchAnswer

type branchAnswer struct {
	Events  []model.KeptEvent
	through model.EventPlace // all up to here was told, and there may be more; the zero place where there is not
	nodes   map[model.NodeID]linkv1.SearchOutcome
	more    uint32 // nodes that are missing besides those
	damaged int
	Err     error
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
	if !first && a.Err == nil && b.fellSilent(a.nodes) {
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
	b.stuck = b.room.cut(&a)
	b.Events, b.through = append(b.Events, a.Events...), a.through
	if first {
		b.outcome, b.nodes, b.more = SearchAnswered, a.nodes, a.more
	}
}

// fellSilent reports whether somebody is missing now who was not when the page began.
func (b *branch) fellSilent(now map[model.NodeID]linkv1.SearchOutcome) bool {
	for id, outcome := range now {
		if before, told := b.nodes[id]; outcome != SearchAnswered && (!told || before == SearchAnswered) {
			return true
		}
	}
	return false
}

// gather asks all, and those again whose answers end before there is enough: since what they tell may not be for whoever asks.
func (s *Query) gather(ctx context.Context, branches []*branch) (found []model.KeptEvent, through model.EventPlace) {
	pending := branches
	for limit := max(leastAsked, 4*s.Limit/len(branches)); ; limit = min(8*limit, eventlog.MostRead) {
		var asking sync.WaitGroup
		for _, b := range pending {
			most := min(limit, eventlog.MostRead)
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
