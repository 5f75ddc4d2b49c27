package replication

import (
	"context"
	"slices"
	"sync/atomic"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/search"
)

// maxQueued limits the waiting requests of one LogReader. A mount sends one at a time.
const maxQueued = 16

// LogReader identifies one consumer's queue for one log. Alerts never wait for events, nor one
// consumer for another.
type LogReader struct {
	Link    string
	Log     linkv1.EventLog
	Fetches bool // false for offers; a mount does both at once
}

// requestQueue limits a consumer's running and waiting requests. Each waiting one holds a goroutine
// and a stream.
type requestQueue struct {
	Turn       search.Turns
	Waiting    atomic.Int32
	maxWaiting int32
}

func newRequestQueue(atOnce int, maxWaiting int32) *requestQueue {
	return &requestQueue{Turn: search.Turns{make(chan struct{}, atOnce)}, maxWaiting: maxWaiting}
}

// enter waits for a request's turn, or refuses it if the queue is full. On success the caller must
// call leave.
func (q *requestQueue) enter(ctx context.Context) (leave func(), err error) {
	defer q.Waiting.Add(-1)
	if q.Waiting.Add(1) > q.maxWaiting {
		return nil, model.Errorf(model.KindExhausted, "%d requests for this export's events are already waiting", q.maxWaiting)
	}
	return q.Turn.Leave, q.Turn.Enter(ctx)
}

// EnterLog enters a LogReader's queue, which runs one request at a time.
func (e *EventExport) EnterLog(ctx context.Context, who LogReader) (leave func(), err error) {
	e.mu.Lock()
	q := e.reading[who]
	if q == nil {
		q = newRequestQueue(1, maxQueued)
		e.reading[who] = q
	}
	e.mu.Unlock()
	return q.enter(ctx)
}

// consumerSearches limits one consumer's searches and counts on an export, independently of other
// consumers.
type consumerSearches struct {
	Asked    *requestQueue // requests in progress
	Reading  search.Turns  // requests that are reading a log
	Gathered atomic.Int64  // bytes of events that the requests hold
}

// SearchesOf returns the search limits of a link's consumer, creating them on first use.
func (e *EventExport) SearchesOf(link string) *consumerSearches {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.searches[link] == nil {
		e.searches[link] = &consumerSearches{Asked: newRequestQueue(search.MostAsked, search.MostAsked), Reading: search.Turns{make(chan struct{}, search.MostOfConsumer)}}
	}
	return e.searches[link]
}

// enterSearch admits a search or count within the limits of the node and of the export. It returns
// the semaphores to acquire before reading a log. On success the caller must call leave.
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
