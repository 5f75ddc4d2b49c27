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

// logQueue has the questions of a logReader, of which one is worked on at a time.
type logQueue struct {
	turn    turns
	waiting atomic.Int32
}

// enterLog waits until a question has its turn at a log, and refuses one too many. Unless that fails, leave has to be called.
func (e *eventExport) enterLog(ctx context.Context, who logReader) (leave func(), err error) {
	e.mu.Lock()
	q := e.reading[who]
	if q == nil {
		q = &logQueue{turn: turns{make(chan struct{}, 1)}}
		e.reading[who] = q
	}
	e.mu.Unlock()
	defer q.waiting.Add(-1)
	if q.waiting.Add(1) > mostQueued {
		return nil, model.Errorf(model.KindExhausted, "%d questions for events of this export wait already", mostQueued)
	}
	return q.turn.leave, q.turn.enter(ctx)
}

// consumerSearches are the searches and counts of one consumer in an export. They wait for each other, and for those of no other consumer.
type consumerSearches struct {
	asked    turns        // has those that are under way
	reading  turns        // has those that go through a log now
	gathered atomic.Int64 // bytes of events that they hold
}

func (e *eventExport) searchesOf(link string) *consumerSearches {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.searches[link] == nil {
		e.searches[link] = &consumerSearches{asked: turns{make(chan struct{}, mostAsked)}, reading: turns{make(chan struct{}, mostOfConsumer)}}
	}
	return e.searches[link]
}
