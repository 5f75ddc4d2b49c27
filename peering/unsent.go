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
// and who does not read those that wait gets no further ones.
const (
	mostUnsent  = 8 << 20
	shortAnswer = mostUnsent / maxStreams // is not counted
)

// unsent counts the long answers to one neighbour that gRPC still has.
type unsent struct{ bytes atomic.Int64 }

// add is what gRPC is to send for an answer. That of something which was done is never refused: it would seem not to have been.
func (u *unsent) add(method string, answer any) (any, error) {
	m, is := answer.(pb.Message)
	if !is {
		return answer, nil
	}
	size := pb.Size(m)
	if size <= shortAnswer {
		return answer, nil
	}
	release := sync.OnceFunc(func() { u.bytes.Add(-int64(size)) })
	if u.bytes.Add(int64(size)) > mostUnsent && method != linkv1.LinkService_Execute_FullMethodName {
		release()
		return nil, proto.Status(model.Errorf(model.KindExhausted, "earlier answers are not read yet, and %d MiB of them may wait", mostUnsent>>20))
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

// releasingPool hears when gRPC is done with one buffer.
type releasingPool struct {
	mem.NopBufferPool
	release func()
}

// Put is mem.BufferPool's.
func (p *releasingPool) Put(*[]byte) { p.release() }
