package peering

import (
	"context"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"banyan/fault"
	"banyan/internal/backoff"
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
	peerBudget  = 16 << 20
	joinBudget  = 8 << 20 // for a node that has not joined yet
	minShare    = 4 << 10
	maxUnpacked = 32 << 20 // bytes decoded per second, so that GC can keep up
	smallShare  = 256 << 10
	hugeShare   = 8 << 20
	keptFrame   = 64 << 10       // read buffers up to this size are reused
	maxOpen     = 2*maxFeeds + 8 // maximum number of open streams
)

// Request rate limit per peer. Without it, a peer that never pauses always has dozens of runnable
// requests, and delays everyone else.
const (
	requestRate  = 2000 // requests per second
	requestBurst = maxStreams
)

// requestBudget limits the requests and streams that one peer has in progress.
type requestBudget struct {
	unsent unsent
	pace   *rate.Limiter  // limits the request rate
	reads  chan struct{}  // held while a request is read; guards frame
	frame  proto.RawFrame // buffer for the request being read
	mu     sync.Mutex     // guards the rest
	most   int64
	left   int64
	open   int
	wait   []*waiter
}

type waiter struct {
	share int64
	ready chan struct{}
}

func newRequestBudget(most int64) *requestBudget {
	return &requestBudget{pace: rate.NewLimiter(requestRate, requestBurst), reads: make(chan struct{}, 1), most: most, left: most}
}

// read reads the next request in turn, decodes it once the budget allows, and returns the share of
// the budget that it holds.
func (i *requestBudget) read(ctx context.Context, from func(any) error, into any) (share int64, err error) {
	m, is := into.(pb.Message)
	if !is || fault.Planted(fault.RequestsAllAtOnce) {
		return 0, from(into)
	}
	select {
	case i.reads <- struct{}{}:
		defer func() { <-i.reads }()
	case <-ctx.Done():
		return 0, proto.Status(ctx.Err())
	}
	awaitTurn(ctx, i.pace)
	defer i.forgetFrame()
	if err := from(&i.frame); err != nil {
		return 0, err
	}
	err = proto.UnmarshalWithin(i.frame.Bytes, m, func(bytes int64) error {
		share = min(i.most, max(minShare, bytes))
		if err := i.take(ctx, share); err != nil {
			share = 0
			return err
		}
		return nil
	})
	return share, proto.Status(err)
}

// forgetFrame erases the request that was read, which may name withdrawn data, and drops a large
// buffer. The caller holds reads.
func (i *requestBudget) forgetFrame() {
	if cap(i.frame.Bytes) > keptFrame {
		i.frame.Bytes = nil
	}
	clear(i.frame.Bytes)
}

// awaitTurn waits until the rate limiter allows one more event, or ctx ends. A cancelled request
// still counts, because receiving it has already cost work.
func awaitTurn(ctx context.Context, pace *rate.Limiter) {
	if wait := pace.Reserve().Delay(); wait > 0 {
		backoff.Sleep(ctx, wait)
	}
}

// take waits for a share of the budget.
func (i *requestBudget) take(ctx context.Context, share int64) error {
	i.mu.Lock()
	if len(i.wait) == 0 && i.left >= share {
		i.left -= share
		i.mu.Unlock()
		return nil
	}
	w := &waiter{share, make(chan struct{})}
	i.wait = append(i.wait, w)
	i.mu.Unlock()
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if at := slices.Index(i.wait, w); at >= 0 {
		i.wait = slices.Delete(i.wait, at, at+1)
	} else {
		i.left += share // the share was granted just as ctx ended, so give it back
	}
	i.next()
	return ctx.Err()
}

// settle releases a share. A large one is held until its memory can have been garbage-collected.
// Otherwise a peer that sends large requests non-stop would keep the memory of many in use, and the
// CPUs busy decoding.
func (i *requestBudget) settle(share int64, taken time.Time) {
	if share == 0 {
		return
	}
	left := time.Duration(share)*time.Second/maxUnpacked - time.Since(taken)
	heldLongEnough := left <= 0 && share < hugeShare
	if share <= smallShare || heldLongEnough || fault.Planted(fault.RequestsUnpaced) {
		i.give(share)
		return
	}
	time.AfterFunc(left, func() {
		collectAfter(share)
		i.give(share)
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

// give releases a share at once.
func (i *requestBudget) give(share int64) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.left += share
	i.next()
}

// next wakes waiters in arrival order while the budget allows. The caller holds mu.
func (i *requestBudget) next() {
	for len(i.wait) > 0 && i.left >= i.wait[0].share {
		i.left -= i.wait[0].share
		close(i.wait[0].ready)
		i.wait = i.wait[1:]
	}
}

// enter counts a new stream, and refuses it above the limit.
func (i *requestBudget) enter() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.open >= maxOpen {
		return model.Errorf(model.KindExhausted, "a peer may have at most %d streams open", maxOpen)
	}
	i.open++
	return nil
}

func (i *requestBudget) leave() {
	i.mu.Lock()
	i.open--
	i.mu.Unlock()
}

// budgetOf returns the calling peer's budget.
func budgetOf(ctx context.Context) *requestBudget {
	if p, ok := peer.FromContext(ctx); ok {
		if proven, is := p.AuthInfo.(peerAuthInfo); is {
			return proven.conn.budget
		}
	}
	return newRequestBudget(joinBudget)
}

// budgeted wraps a service so that its calls are charged to the caller's budget.
func budgeted(service grpc.ServiceDesc) *grpc.ServiceDesc {
	service.Methods, service.Streams = slices.Clone(service.Methods), slices.Clone(service.Streams)
	for at := range service.Methods {
		inner := service.Methods[at].Handler
		method := "/" + service.ServiceName + "/" + service.Methods[at].MethodName
		service.Methods[at].Handler = func(server any, ctx context.Context, read func(any) error, each grpc.UnaryServerInterceptor) (any, error) {
			i := budgetOf(ctx)
			share := int64(0)
			taken := time.Time{}
			defer func() { i.settle(share, taken) }()
			var request any
			answer, err := inner(server, ctx, func(into any) (err error) {
				share, err = i.read(ctx, read, into)
				request, taken = into, time.Now()
				return err
			}, each)
			if err != nil {
				return nil, err
			}
			return i.unsent.add(method, request, answer)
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
