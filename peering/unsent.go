package peering

import (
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
	mostUnsent       = 6 << 20
	mostUnsentDone   = mostUnsent + 3<<20      // with the answers of what was done
	mostUnsentAlerts = mostUnsentDone + 3<<20  // and with alerts
	shortAnswer      = mostUnsent / maxStreams // is not counted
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
	release := sync.OnceFunc(func() { u.bytes.Add(-int64(size)) })
	if most, refusal := roomFor(method, request); u.bytes.Add(int64(size)) > most {
		release()
		return nil, proto.Status(model.Errorf(refusal, "the answer is dropped: earlier ones are not read yet, and %d MiB of them may wait", most>>20))
	}
	packed, err := pb.MarshalOptions{UseCachedSize: true}.MarshalAppend(make([]byte, 0, size), m) // gRPC's own buffers can be thirty times as long
	if err != nil {
		release()
		return nil, proto.Status(err)
	}
	pool := &releasingPool{release: release}
	runtime.AddCleanup(pool, func(release func()) { release() }, release) // what waits when a connection breaks may never be given back
	return mem.BufferSlice{mem.NewBuffer(&packed, pool)}, nil
}

// roomFor is how many bytes may wait with the answer to a request, and what is said where it would be more.
func roomFor(method string, request any) (most int64, refusal model.ErrorKind) {
	if method == linkv1.LinkService_Execute_FullMethodName {
		return mostUnsentDone, model.KindUnknownFate // it must not seem that nothing was done
	}
	if fetch, _ := request.(*linkv1.FetchEventsRequest); fetch.GetLog() == linkv1.EventLog_EVENT_LOG_ALERT || method == linkv1.LinkService_OfferEvents_FullMethodName {
		return mostUnsentAlerts, model.KindExhausted // alerts are offered before they are fetched
	}
	return mostUnsent, model.KindExhausted
}

// releasingPool hears when gRPC is done with one buffer.
type releasingPool struct {
	mem.NopBufferPool
	release func()
}

// Put is mem.BufferPool's.
func (p *releasingPool) Put(*[]byte) { p.release() }
