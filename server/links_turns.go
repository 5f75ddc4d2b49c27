package server

import (
	"context"
	"sync/atomic"

	"banyan/model"
	"banyan/proto/linkv1"
)

// mostQueued is how many questions of one logReader may wait. A mount has one.
const mostQueued = 16

// logReader is a consumer at one log: alerts wait for no events, and nobody for another consumer.
type logReader struct {
	link    string
	log     linkv1.EventLog
	fetches bool // else it asks for offers; a mount does both at once
}

// questionQueue has questions of a consumer, of which some are worked on and some more wait: each that waits has a goroutine and a stream.
type questionQueue struct {
	turn        turns
	waiting     atomic.Int32
	mostWaiting int32
}

func newQuestionQueue(atOnce int, mostWaiting int32) *questionQueue {
	return &questionQueue{turn: turns{make(chan struct{}, atOnce)}, mostWaiting: mostWaiting}
}

// enter waits until a question has its turn, and refuses one too many. Unless that fails, leave has to be called.
func (q *questionQueue) enter(ctx context.Context) (leave func(), err error) {
	defer q.waiting.Add(-1)
	if q.waiting.Add(1) > q.mostWaiting {
		return nil, model.Errorf(model.KindExhausted, "%d questions for events of this export wait already", q.mostWaiting)
	}
	return q.turn.leave, q.turn.enter(ctx)
}

// enterLog enters the queue of a logReader, in which one question is worked on at a time.
func (e *eventExport) enterLog(ctx context.Context, who logReader) (leave func(), err error) {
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
	asked    *questionQueue // has those that are under way
	reading  turns          // has those that go through a log now
	gathered atomic.Int64   // bytes of events that they hold
}

func (e *eventExport) searchesOf(link string) *consumerSearches {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.searches[link] == nil {
		e.searches[link] = &consumerSearches{asked: newQuestionQueue(mostAsked, mostAsked), reading: turns{make(chan struct{}, mostOfConsumer)}}
	}
	return e.searches[link]
}
