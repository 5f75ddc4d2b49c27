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

// gRPC keeps an answer until the other end makes room for it, long after its request has given its share back. So long answers are counted until they are sent,
// and who does not read those that wait gets no further ones. What matters more has room beyond what matters less, which therefore never keeps it out.
const (
	mostUnsent       = 7 << 20                          // three of the longest answers with events
	mostUnsentDone   = mostUnsent + proto.MaxFrameBytes // with the answers of what was done
	mostUnsentAlerts = mostUnsentDone + 3<<20           // and with alerts, of which 2 MiB are fetched at most
	shortAnswer      = mostUnsent / maxStreams          // is not counted
)

// unsent counts the long answers to one neighbour that gRPC still has.
type unsent struct{ bytes atomic.Int64 }

// add is what gRPC is to send for the answer to a request.
func (u *unsent) add(method string, request, answer any) (any, error) {
	m, is := answer.(pb.Message)
	if !is {
		return answer, nil
	}
	size := pb.Size(m)
	if size <= shortAnswer {
		return answer, nil
	}
	if most := roomFor(request); !u.reserve(int64(size), most) {
		return nil, proto.Status(noRoom(method, most))
	}
	release := sync.OnceFunc(func() { u.bytes.Add(-int64(size)) })
	packed, err := pb.MarshalOptions{UseCachedSize: true}.MarshalAppend(make([]byte, 0, size), m) // gRPC's own buffers can be thirty times as long
	if err != nil {
		release()
		return nil, proto.Status(err)
	}
	pool := &releasingPool{release: release}
	runtime.AddCleanup(pool, func(release func()) { release() }, release) // what waits when a connection breaks may never be given back
	return mem.BufferSlice{mem.NewBuffer(&packed, pool)}, nil
}

// reserve counts bytes where they fit. Those that do not are not counted even for an instant, in which they would keep out others that do.
func (u *unsent) reserve(size, most int64) bool {
	for had := u.bytes.Load(); had+size <= most; had = u.bytes.Load() {
		if u.bytes.CompareAndSwap(had, had+size) {
			return true
		}
	}
	return false
}

// roomFor is how many bytes may wait with the answer to a request.
func roomFor(request any) int64 {
	switch q := request.(type) {
	case *linkv1.ExecuteRequest: // also a look, by which a dropped answer is had again
		return mostUnsentDone
	case *linkv1.OfferEventsRequest: // alerts are offered before they are fetched
		return mostUnsentAlerts
	case *linkv1.FetchEventsRequest:
		if q.GetLog() == linkv1.EventLog_EVENT_LOG_ALERT {
			return mostUnsentAlerts
		}
	}
	return mostUnsent
}

// noRoom is said in place of an answer. Of what was done it must not seem that it was not.
func noRoom(method string, most int64) error {
	why := fmt.Sprintf("earlier answers are not read yet, and %d MiB of them may wait", most>>20)
	if method != linkv1.LinkService_Execute_FullMethodName {
		return &model.Error{Kind: model.KindExhausted, Detail: why}
	}
	return &model.Error{
		Kind: model.KindUnknownFate, Detail: "it may have been done, but its answer was dropped: " + why,
		Remedy: "look what became of it before it is asked for again",
	}
}

// releasingPool hears when gRPC is done with one buffer.
type releasingPool struct {
	mem.NopBufferPool
	release func()
}

// Put is mem.BufferPool's.
func (p *releasingPool) Put(*[]byte) { p.release() }
