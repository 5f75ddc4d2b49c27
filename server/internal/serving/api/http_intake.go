package api

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"

	"banyan/events/ingest"
	"banyan/internal/memguard"
	"banyan/internal/memlimit"

	"golang.org/x/sync/semaphore"
)

// Limits of requests with events.
const (
	MostIngests    = 4         // decoded and stored at once; each can take over 100 MB
	maxIngestBytes = 128 << 20 // of bodies that are arriving or waiting; if too small, slow senders delay others

	// memoryPerLargeBody is the part of the memory limit that allows one body beyond MaxBodyBytes.
	memoryPerLargeBody = 128 << 20
	// Decoding takes decodedFactor times the size of a body, after it has grown by compressedFactor.
	decodedFactor, compressedFactor = 8, 8
	// smallDecodeBytes never wait for memory.
	smallDecodeBytes = 2 << 20
)

// intake limits concurrent requests with events. Each body is read completely before it takes a
// turn, so a slow sender cannot hold one.
type intake struct {
	room     *semaphore.Weighted // bytes
	large    *semaphore.Weighted // bodies beyond MaxBodyBytes
	turn     chan struct{}
	decoding memguard.Room
}

func newIntake() *intake { return newIntakeFor(memlimit.Size(), memlimit.Spare) }

// newIntakeFor returns an intake for a memory limit, in bytes.
func newIntakeFor(limit int64, spare func() int64) *intake {
	return &intake{
		room: semaphore.NewWeighted(maxIngestBytes), large: semaphore.NewWeighted(max(limit/memoryPerLargeBody, 1)),
		turn: make(chan struct{}, MostIngests), decoding: memguard.Room{Spare: spare},
	}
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
	large := false
	release := func() {
		if large {
			i.large.Release(1)
		}
		i.room.Release(size)
	}

	body, err := io.ReadAll(io.LimitReader(q.Body, MaxBodyBytes+1))
	if err == nil && len(body) > MaxBodyBytes {
		// Only a request that has sent this much may reserve more. It does not wait for the
		// capacity, because requests that each hold a part would deadlock. It can wait for its turn
		// among the large ones, which need nothing further to end.
		err = i.large.Acquire(q.Context(), 1)
		large = err == nil
		switch {
		case !large:
		case !i.room.TryAcquire(ingest.MaxRequest - size):
			err = ingest.ErrBusy
		default:
			size = ingest.MaxRequest
			body, err = io.ReadAll(io.MultiReader(bytes.NewReader(body), q.Body))
		}
	}
	var endTurn func()
	if err == nil {
		endTurn, err = i.takeTurn(q.Context(), memoryToDecode(q.Header, len(body)))
	}
	if err != nil {
		release()
		q.Body = io.NopCloser(failing{err})
		return func() {}
	}

	q.Body = io.NopCloser(bytes.NewReader(body))
	return func() {
		endTurn()
		release()
	}
}

// takeTurn also waits for other requests while the node lacks the memory to decode them together.
func (i *intake) takeTurn(ctx context.Context, memory int64) (end func(), err error) {
	if memory < smallDecodeBytes {
		memory = 0
	} else if i.decoding.Reserve(ctx, memory) != nil {
		return nil, ctx.Err()
	}

	select {
	case i.turn <- struct{}{}:
		return func() {
			<-i.turn
			i.decoding.Release(memory)
		}, nil
	case <-ctx.Done():
		i.decoding.Release(memory)
		return nil, ctx.Err()
	}
}

// memoryToDecode estimates the memory that a body of size bytes takes as events.
func memoryToDecode(header http.Header, size int) int64 {
	if strings.Contains(header.Get("Content-Encoding")+header.Get("Grpc-Encoding"), "gzip") {
		size = min(size*compressedFactor, ingest.MaxRequest)
	}
	return int64(size) * decodedFactor
}

// failing is a reader that returns an error.
type failing struct{ why error }

func (f failing) Read([]byte) (int, error) { return 0, f.why }
