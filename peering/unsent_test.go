package peering

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/peer"
	pb "google.golang.org/protobuf/proto"
)

// Long responses are refused while too many are queued. Capacity returns when those are sent, or
// dropped with their connection.
func TestUnsentAnswersAreCounted(t *testing.T) {
	const fetch = linkv1.LinkService_FetchEvents_FullMethodName
	u, long := &responseBudget{}, &linkv1.FetchEventsResponse{Words: []string{strings.Repeat("x", maxUnsent/3)}}
	add := func(method string, answer pb.Message) mem.BufferSlice {
		t.Helper()
		sent, err := u.add(method, nil, answer)
		if err != nil {
			t.Fatal(err)
		}
		packed, err := proto.Codec{}.Marshal(sent)
		if got := (&linkv1.FetchEventsResponse{}); err != nil || pb.Unmarshal(packed.Materialize(), got) != nil || !pb.Equal(got, answer) {
			t.Fatalf("something else is sent: %v", err)
		}
		return packed
	}
	first, second := add(fetch, long), add(fetch, long)
	if _, err := u.add(fetch, nil, long); model.KindOf(proto.FromStatus(err)) != model.KindExhausted {
		t.Errorf("a third long answer: %v", err)
	}
	add(fetch, &linkv1.FetchEventsResponse{Words: []string{"short"}}).Free()
	first.Free()
	add(fetch, long).Free()
	runtime.KeepAlive(second)
	for began := time.Now(); u.bytes.Load() != 0; runtime.GC() {
		if time.Since(began) > time.Minute {
			t.Fatalf("%d bytes are counted of what nobody has any more", u.bytes.Load())
		}
	}
}

// Refused responses never crowd out one that fits, in any interleaving.
func TestRefusedAnswersTakeNoRoom(t *testing.T) {
	u := &responseBudget{}
	var answering sync.WaitGroup
	for size, fits := range map[int64]bool{1: true, maxUnsent + 1: false} {
		answering.Go(func() {
			for range 1_000_000 {
				if u.reserve(size, maxUnsent) != fits {
					t.Errorf("%d bytes have room: %t", size, !fits)
					return
				}
			}
		})
	}
	answering.Wait()
}

// When the budget for events is used up, responses to executed requests still have some, and alerts
// after those. Every budget is finite, and an executed request is never reported as not executed.
func TestWhatMattersMoreHasMoreRoom(t *testing.T) {
	ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: peerAuthInfo{conn: &peerConn{budget: newRequestBudget(peerBudget)}}})
	long := &linkv1.FetchEventsResponse{Words: []string{strings.Repeat("x", 1<<20-100)}}
	var waiting []any
	for _, test := range []struct {
		method  string
		request pb.Message
		fit     int
		refusal model.ErrorKind
	}{
		{"FetchEvents", &linkv1.FetchEventsRequest{}, 7, model.KindExhausted},
		{"Search", &linkv1.SearchRequest{Log: linkv1.EventLog_EVENT_LOG_ALERT}, 0, model.KindExhausted},
		{"Execute", &linkv1.ExecuteRequest{}, 4, model.KindUnknownFate},
		{"Look", &linkv1.ExecuteRequest{}, 0, model.KindExhausted},
		{"FetchEvents", &linkv1.FetchEventsRequest{Log: linkv1.EventLog_EVENT_LOG_ALERT}, 3, model.KindExhausted},
	} {
		handle := budgeted(grpc.ServiceDesc{ServiceName: linkv1.LinkService_ServiceDesc.ServiceName, Methods: []grpc.MethodDesc{{
			MethodName: test.method,
			Handler: func(_ any, _ context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
				return long, read(test.request.ProtoReflect().New().Interface())
			},
		}}}).Methods[0].Handler
		packed := func(into any) (err error) {
			into.(*proto.RawFrame).Bytes, err = pb.Marshal(test.request)
			return err
		}
		for i := range test.fit {
			answer, err := handle(nil, ctx, packed, nil)
			if err != nil {
				t.Fatalf("answer %d to %s %v: %v", i+1, test.method, test.request, err)
			}
			waiting = append(waiting, answer)
		}
		if _, err := handle(nil, ctx, packed, nil); err == nil || model.KindOf(proto.FromStatus(err)) != test.refusal {
			t.Errorf("one more answer to %s %v: %v", test.method, test.request, err)
		}
	}
	runtime.KeepAlive(waiting)
}
