package peering

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc/mem"
	pb "google.golang.org/protobuf/proto"
)

// gRPC buffers a response until the peer reads it, long after the request has released its budget.
// So large responses are counted until they are sent, and a peer that does not read them gets no
// more. More important responses have a higher limit, so less important ones cannot crowd them out.
const (
	maxUnsent       = 7 << 20                         // room for three event responses of maximum size
	maxUnsentDone   = maxUnsent + proto.MaxFrameBytes // higher limit for the results of executed requests
	maxUnsentAlerts = maxUnsentDone + 3<<20           // highest limit, for alerts, which are fetched up to 2 MiB at a time
	shortAnswer     = maxUnsent / maxStreams          // responses up to this size are not counted
)

// responseBudget counts the bytes of large responses to one peer that gRPC still buffers.
type responseBudget struct{ bytes atomic.Int64 }

// add counts a response, and returns what to pass to gRPC in its place.
func (u *responseBudget) add(method string, request, answer any) (any, error) {
	m, is := answer.(pb.Message)
	if !is {
		return answer, nil
	}
	size := pb.Size(m)
	if size <= shortAnswer {
		return answer, nil
	}
	if limit := unsentLimit(request); !u.reserve(int64(size), limit) {
		return nil, proto.Status(errBacklog(method, limit))
	}
	release := sync.OnceFunc(func() { u.bytes.Add(-int64(size)) })
	packed, err := pb.MarshalOptions{UseCachedSize: true}.MarshalAppend(make([]byte, 0, size), m) // gRPC's pooled buffers can be thirty times larger
	if err != nil {
		release()
		return nil, proto.Status(err)
	}
	pool := &releasingPool{release: release}
	runtime.AddCleanup(pool, func(release func()) { release() }, release) // gRPC may never release buffers of a broken connection
	return mem.BufferSlice{mem.NewBuffer(&packed, pool)}, nil
}

// reserve counts size bytes if they fit. Bytes that do not fit are never added, even briefly, since
// they could crowd out a response that does fit.
func (u *responseBudget) reserve(size, limit int64) bool {
	for had := u.bytes.Load(); had+size <= limit; had = u.bytes.Load() {
		if u.bytes.CompareAndSwap(had, had+size) {
			return true
		}
	}
	return false
}

// unsentLimit returns the limit on buffered bytes that applies to a request's response.
func unsentLimit(request any) int64 {
	switch q := request.(type) {
	case *linkv1.ExecuteRequest: // includes Look requests, which recover a dropped response
		return maxUnsentDone
	case *linkv1.OfferEventsRequest: // alerts are offered before they are fetched
		return maxUnsentAlerts
	case *linkv1.FetchEventsRequest:
		if q.GetLog() == linkv1.EventLog_EVENT_LOG_ALERT {
			return maxUnsentAlerts
		}
	}
	return maxUnsent
}

// errBacklog returns the error that replaces a dropped response. For an executed request it must
// not suggest that the request failed.
func errBacklog(method string, limit int64) error {
	why := fmt.Sprintf("earlier responses have not been read yet, and at most %d MiB may be buffered", limit>>20)
	if method != linkv1.LinkService_Execute_FullMethodName {
		return &model.Error{Kind: model.KindExhausted, Detail: why}
	}
	return &model.Error{
		Kind: model.KindUnknownFate, Detail: "the request may have been executed, but its response was dropped: " + why,
		Remedy: "check the outcome before retrying",
	}
}

// releasingPool detects when gRPC has finished with one buffer.
type releasingPool struct {
	mem.NopBufferPool
	release func()
}

// Put implements mem.BufferPool.
func (p *releasingPool) Put(*[]byte) { p.release() }
