package replication

import (
	"context"
	"slices"
	"sync/atomic"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/search"
)

// mostQueued is how many questions of one logReader may wait. A mount has one.
const mostQueued = 16

// LogReader is a consumer at one log: alerts wait for no events, and nobody for another consumer.
type LogReader struct {
	Link    string
	Log     linkv1.EventLog
	Fetches bool // else it asks for offers; a mount does both at once
}

// questionQueue has questions of a consumer, of which some are worked on and some more wait: each that waits has a goroutine and a stream.
type questionQueue struct {
	Turn        search.Turns
	Waiting     atomic.Int32
	mostWaiting int32
}

func newQuestionQueue(atOnce int, mostWaiting int32) *questionQueue {
	return &questionQueue{Turn: search.Turns{make(chan struct{}, atOnce)}, mostWaiting: mostWaiting}
}

// enter waits until a question has its turn, and refuses one too many. Unless that fails, leave has to be called.
func (q *questionQueue) enter(ctx context.Context) (leave func(), err error) {
	defer q.Waiting.Add(-1)
	if q.Waiting.Add(1) > q.mostWaiting {
		return nil, model.Errorf(model.KindExhausted, "%d questions for events of this export wait already", q.mostWaiting)
	}
	return q.Turn.Leave, q.Turn.Enter(ctx)
}

// EnterLog enters the queue of a logReader, in which one question is worked on at a time.
func (e *EventExport) EnterLog(ctx context.Context, who LogReader) (leave func(), err error) {
	e.mu.Lock()
	q := e.reading[who]
	if q == nil {
		q = newQuestionQueue(1, mostQueued)
		e.reading[who] = q
	}
	e.mu.Unlock()
	return q.enter(ctx)
}

// consumerSearches are the searches and counts of one consumer in an export. They wait for each other, and for those of no other consumer.
type consumerSearches struct {
	Asked    *questionQueue // has those that are under way
	Reading  search.Turns   // has those that go through a log now
	Gathered atomic.Int64   // bytes of events that they hold
}

func (e *EventExport) SearchesOf(link string) *consumerSearches {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.searches[link] == nil {
		e.searches[link] = &consumerSearches{Asked: newQuestionQueue(search.MostAsked, search.MostAsked), Reading: search.Turns{make(chan struct{}, search.MostOfConsumer)}}
	}
	return e.searches[link]
}

// enterSearch admits a search or count within the limits of the node and of the export. It returns
// the turns to wait for before reading a log. Unless it fails, leave has to be called.
func (e *EventExport) enterSearch(ctx context.Context, node *search.PeerLimits, link string) (turns search.Turns, leave func(), err error) {
	shared, leaveNode, err := node.Admit(link)
	if err != nil {
		return nil, nil, err
	}
	own := e.SearchesOf(link)
	leaveExport, err := own.Asked.enter(ctx)
	if err != nil {
		leaveNode()
		return nil, nil, err
	}
	return slices.Concat(own.Reading, shared), func() {
		leaveExport()
		leaveNode()
	}, nil
}
