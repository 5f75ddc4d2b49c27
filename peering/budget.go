package peering

import (
	"context"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto"

	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	pb "google.golang.org/protobuf/proto"
)

// Memory budget for one peer's requests in progress. Requests are read one at a time. A request's
// decoded size is estimated from its encoding, and it is decoded only once that much of the budget
// is free. It holds that share until it finishes. Only requests from the same peer wait behind it.
const (
	peerBudget     = 16 << 20
	joinBudget     = 8 << 20 // for a node that has not joined yet
	minShare       = 4 << 10
	maxDecodeRate  = 32 << 20 // bytes decoded per second, so that GC can keep up
	smallShare     = 256 << 10
	hugeShare      = 8 << 20
	maxReusedFrame = 64 << 10       // read buffers up to this size are reused
	maxOpenStreams = 2*maxFeeds + 8 // maximum number of open streams
)

// Request rate limit per peer. Without it, a peer that never pauses always has dozens of runnable
// requests, and delays everyone else.
const (
	requestRate  = 2000 // requests per second
	requestBurst = maxStreams
)

// requestBudget limits the requests and streams that one peer has in progress.
type requestBudget struct {
	responses responseBudget
	limiter   *rate.Limiter  // limits the request rate
	reads     chan struct{}  // held while a request is read; guards frame
	frame     proto.RawFrame // buffer for the request being read
	mu        sync.Mutex     // guards the rest
	capacity  int64          // size of the budget, in bytes
	available int64          // bytes that are free
	streams   int            // open streams
	waiters   []*waiter      // in arrival order
}

type waiter struct {
	share int64
	ready chan struct{}
}

func newRequestBudget(limit int64) *requestBudget {
	return &requestBudget{limiter: rate.NewLimiter(requestRate, requestBurst), reads: make(chan struct{}, 1), capacity: limit, available: limit}
}

// read reads the next request in turn, decodes it once the budget allows, and returns the share of
// the budget that it holds.
func (b *requestBudget) read(ctx context.Context, from func(any) error, into any) (share int64, err error) {
	m, is := into.(pb.Message)
	if !is || fault.Planted(fault.RequestsAllAtOnce) {
		return 0, from(into)
	}
	select {
	case b.reads <- struct{}{}:
		defer func() { <-b.reads }()
	case <-ctx.Done():
		return 0, proto.Status(ctx.Err())
	}
	awaitTurn(ctx, b.limiter)
	defer b.forgetFrame()
	if err := from(&b.frame); err != nil {
		return 0, err
	}
	err = proto.UnmarshalWithin(b.frame.Bytes, m, func(bytes int64) error {
		share = min(b.capacity, max(minShare, bytes))
		if err := b.acquire(ctx, share); err != nil {
			share = 0
			return err
		}
		return nil
	})
	return share, proto.Status(err)
}

// forgetFrame erases the request that was read, which may name withdrawn data, and drops a large
// buffer. The caller holds reads.
func (b *requestBudget) forgetFrame() {
	if cap(b.frame.Bytes) > maxReusedFrame {
		b.frame.Bytes = nil
	}
	clear(b.frame.Bytes)
}

// awaitTurn waits until the rate limiter allows one more event, or ctx ends. A cancelled request
// still counts, because receiving it has already cost work.
func awaitTurn(ctx context.Context, pace *rate.Limiter) {
	if wait := pace.Reserve().Delay(); wait > 0 {
		backoff.Sleep(ctx, wait)
	}
}

// acquire waits for a share of the budget.
func (b *requestBudget) acquire(ctx context.Context, share int64) error {
	b.mu.Lock()
	if len(b.waiters) == 0 && b.available >= share {
		b.available -= share
		b.mu.Unlock()
		return nil
	}
	w := &waiter{share, make(chan struct{})}
	b.waiters = append(b.waiters, w)
	b.mu.Unlock()
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if at := slices.Index(b.waiters, w); at >= 0 {
		b.waiters = slices.Delete(b.waiters, at, at+1)
	} else {
		b.available += share // the share was granted just as ctx ended, so give it back
	}
	b.wakeWaiters()
	return ctx.Err()
}

// releaseLater releases a share. A large one is held until its memory can have been collected.
// Otherwise a peer that sends large requests non-stop would keep the memory of many in use, and the
// CPUs busy decoding.
func (b *requestBudget) releaseLater(share int64, taken time.Time) {
	if share == 0 {
		return
	}
	left := time.Duration(share)*time.Second/maxDecodeRate - time.Since(taken)
	heldLongEnough := left <= 0 && share < hugeShare
	if share <= smallShare || heldLongEnough || fault.Planted(fault.RequestsUnpaced) {
		b.release(share)
		return
	}
	time.AfterFunc(left, func() {
		collectAfter(share)
		b.release(share)
	})
}

// collectAfter runs the garbage collector after a huge request, if that request is a large part of
// the heap and so the extra cost is small. A collection during the request would have doubled the
// heap target, letting the next two be decoded on top of its garbage.
func collectAfter(share int64) {
	if share < hugeShare {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Uint64() <= 4*uint64(share) {
		runtime.GC()
	}
}

// release releases a share at once.
func (b *requestBudget) release(share int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.available += share
	b.wakeWaiters()
}

// wakeWaiters wakes waiters in arrival order while the budget allows. The caller holds mu.
func (b *requestBudget) wakeWaiters() {
	for len(b.waiters) > 0 && b.available >= b.waiters[0].share {
		b.available -= b.waiters[0].share
		close(b.waiters[0].ready)
		b.waiters = b.waiters[1:]
	}
}

// openStream counts a new stream, and refuses it above the limit.
func (b *requestBudget) openStream() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.streams >= maxOpenStreams {
		return model.Errorf(model.KindExhausted, "a peer may have at most %d streams open", maxOpenStreams)
	}
	b.streams++
	return nil
}

func (b *requestBudget) closeStream() {
	b.mu.Lock()
	b.streams--
	b.mu.Unlock()
}

// budgetOf returns the calling peer's budget.
func budgetOf(ctx context.Context) *requestBudget {
	if p, ok := peer.FromContext(ctx); ok {
		if authenticated, is := p.AuthInfo.(peerAuthInfo); is {
			return authenticated.conn.budget
		}
	}
	return newRequestBudget(joinBudget)
}

// budgeted wraps a service so that its calls are charged to the caller's budget.
func budgeted(service grpc.ServiceDesc) *grpc.ServiceDesc {
	service.Methods = slices.Clone(service.Methods)
	service.Streams = slices.Clone(service.Streams)
	for at := range service.Methods {
		inner := service.Methods[at].Handler
		method := "/" + service.ServiceName + "/" + service.Methods[at].MethodName
		service.Methods[at].Handler = func(server any, ctx context.Context, read func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
			b := budgetOf(ctx)
			share := int64(0)
			taken := time.Time{}
			defer func() { b.releaseLater(share, taken) }()
			var request any
			answer, err := inner(server, ctx, func(into any) (err error) {
				share, err = b.read(ctx, read, into)
				request, taken = into, time.Now()
				return err
			}, interceptor)
			if err != nil {
				return nil, err
			}
			return b.responses.add(method, request, answer)
		}
	}
	for at := range service.Streams {
		inner := service.Streams[at].Handler
		service.Streams[at].Handler = func(server any, stream grpc.ServerStream) error {
			return budgetOf(stream.Context()).serve(server, stream, inner)
		}
	}
	return &service
}
