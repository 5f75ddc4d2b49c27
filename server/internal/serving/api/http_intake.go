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
	MostIngests    = 4         // decoded and stored at once; each can take over 100 MB
	maxIngestBytes = 128 << 20 // of bodies that are arriving or waiting; if too small, slow senders delay others
)

// intake limits concurrent requests with events. Each body is read completely before it takes a
// turn, so a slow sender cannot hold one.
type intake struct {
	room *semaphore.Weighted // bytes
	turn chan struct{}
}

func newIntake() *intake {
	return &intake{room: semaphore.NewWeighted(maxIngestBytes), turn: make(chan struct{}, MostIngests)}
}

// admit reads a request's body and waits for a turn, which done ends. If that fails, the body is
// replaced by one that returns the error.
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
		// Only a request that has sent this much may reserve more. It does not wait for the
		// capacity, because requests that each hold a part would deadlock.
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

// failing is a reader that returns an error.
type failing struct{ why error }

func (f failing) Read([]byte) (int, error) { return 0, f.why }
