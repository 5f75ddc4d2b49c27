package api

import (
	"bytes"
	"io"
	"net/http"

	"banyan/events/ingest"

	"golang.org/x/sync/semaphore"
)

// Limits of requests with events.
const (
	MostIngests      = 4         // are unpacked and kept at once: one can take more than a hundred megabytes then
	mostIngestsBytes = 128 << 20 // of those that come, or wait for their turn. With too little, slow senders keep others waiting
)

// intake lets requests with events in. Each comes whole before it takes a turn, so that nobody's turn is as long as their line is slow.
type intake struct {
	room *semaphore.Weighted // bytes
	turn chan struct{}
}

func newIntake() *intake {
	return &intake{room: semaphore.NewWeighted(mostIngestsBytes), turn: make(chan struct{}, MostIngests)}
}

// admit waits until a request has come and has a turn, which ends with done. One that did not get so far has a body that says why, and nothing else.
func (i *intake) admit(q *http.Request) (done func()) {
	size := int64(MaxBodyBytes)
	if q.ContentLength >= 0 {
		size = min(q.ContentLength, size)
	}
	err := i.room.Acquire(q.Context(), size)
	if err != nil {
		q.Body = io.NopCloser(failing{err})
		return func() {}
	}
	body, err := io.ReadAll(io.LimitReader(q.Body, MaxBodyBytes+1))
	if err == nil && len(body) > MaxBodyBytes {
		// Only a request that has sent so much gets room for the rest. It does not wait for that: those
		// that hold a part each would wait for each other.
		if err = ingest.ErrBusy; i.room.TryAcquire(ingest.MaxRequest - size) {
			size = ingest.MaxRequest
			body, err = io.ReadAll(io.MultiReader(bytes.NewReader(body), q.Body))
		}
	}
	if err == nil {
		select {
		case i.turn <- struct{}{}:
			q.Body = io.NopCloser(bytes.NewReader(body))
			return func() {
				<-i.turn
				i.room.Release(size)
			}
		case <-q.Context().Done():
			err = q.Context().Err()
		}
	}
	i.room.Release(size)
	q.Body = io.NopCloser(failing{err})
	return func() {}
}

// failing is what cannot be read.
type failing struct{ why error }

func (f failing) Read([]byte) (int, error) { return 0, f.why }
