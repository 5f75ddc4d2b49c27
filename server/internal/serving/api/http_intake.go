package api

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"

	"banyan/internal/sys/memguard"
	"banyan/internal/sys/memlimit"
	"banyan/server/internal/events/ingest"

	"golang.org/x/sync/semaphore"
)

// Limits of requests with events.
const (
	MostIngests    = 4         // decoded and stored at once; each can take over 100 MB
	maxIngestBytes = 128 << 20 // of bodies that are arriving or waiting; if too small, slow senders delay others

	// Each memoryPerLargeBody of the node's memory limit allows one body larger than MaxBodyBytes.
	memoryPerLargeBody = 128 << 20
	// Decoding a body takes decodedFactor times its size. Decompression is assumed to multiply that
	// size by compressedFactor first.
	decodedFactor, compressedFactor = 8, 8
	// A request that needs less than smallDecodeBytes never waits for memory.
	smallDecodeBytes = 2 << 20
)

// intake limits concurrent ingestion requests. Each body is read completely before its request takes
// one of the MostIngests slots, so a slow sender cannot hold a slot.
type intake struct {
	buffered *semaphore.Weighted // bytes of buffered bodies
	large    *semaphore.Weighted // bodies beyond MaxBodyBytes
	slots    chan struct{}
	decoding memguard.Room
}

func newIntake() *intake { return newIntakeFor(memlimit.Size(), memlimit.Spare) }

// newIntakeFor returns an intake for a memory limit, in bytes.
func newIntakeFor(limit int64, spare func() int64) *intake {
	return &intake{
		buffered: semaphore.NewWeighted(maxIngestBytes), large: semaphore.NewWeighted(max(limit/memoryPerLargeBody, 1)),
		slots: make(chan struct{}, MostIngests), decoding: memguard.Room{Spare: spare},
	}
}

// admit reads a request's body and waits for a slot, which done releases. If that fails, the body
// is replaced by one that returns the error.
func (i *intake) admit(q *http.Request) (done func()) {
	size := int64(MaxBodyBytes)
	if q.ContentLength >= 0 {
		size = min(q.ContentLength, size)
	}
	err := i.buffered.Acquire(q.Context(), size)
	if err != nil {
		q.Body = io.NopCloser(errorReader{err})
		return func() {}
	}
	large := false
	release := func() {
		if large {
			i.large.Release(1)
		}
		i.buffered.Release(size)
	}

	body, err := io.ReadAll(io.LimitReader(q.Body, MaxBodyBytes+1))
	if err == nil && len(body) > MaxBodyBytes {
		// Only a request that has sent this much may reserve more. It does not wait for buffer
		// capacity, because requests that each hold a part would deadlock. Waiting for the
		// semaphore of large bodies is safe, since its holders never wait for buffer capacity.
		err = i.large.Acquire(q.Context(), 1)
		large = err == nil
		switch {
		case !large:
		case !i.buffered.TryAcquire(ingest.MaxRequest - size):
			err = ingest.ErrBusy
		default:
			size = ingest.MaxRequest
			body, err = io.ReadAll(io.MultiReader(bytes.NewReader(body), q.Body))
		}
	}
	var releaseSlot func()
	if err == nil {
		releaseSlot, err = i.acquireSlot(q.Context(), memoryToDecode(q.Header, len(body)))
	}
	if err != nil {
		release()
		q.Body = io.NopCloser(errorReader{err})
		return func() {}
	}

	q.Body = io.NopCloser(bytes.NewReader(body))
	return func() {
		releaseSlot()
		release()
	}
}

// acquireSlot waits for the memory to decode a body, and then for a free slot.
func (i *intake) acquireSlot(ctx context.Context, memory int64) (end func(), err error) {
	if memory < smallDecodeBytes {
		memory = 0
	} else if i.decoding.Reserve(ctx, memory) != nil {
		return nil, ctx.Err()
	}

	select {
	case i.slots <- struct{}{}:
		return func() {
			<-i.slots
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

// errorReader is a reader that returns an error.
type errorReader struct{ why error }

func (f errorReader) Read([]byte) (int, error) { return 0, f.why }
