package peering

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc/mem"
	pb "google.golang.org/protobuf/proto"
)

// Long answers are refused while too many wait, and there is room again when those are sent, or dropped with their connection.
func TestUnsentAnswersAreCounted(t *testing.T) {
	const fetch = linkv1.LinkService_FetchEvents_FullMethodName
	u, long := &unsent{}, &linkv1.FetchEventsResponse{Words: []string{strings.Repeat("x", mostUnsent/3)}}
	add := func(method string, answer pb.Message) mem.BufferSlice {
		t.Helper()
		sent, err := u.add(method, answer)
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
	if _, err := u.add(fetch, long); model.KindOf(proto.FromStatus(err)) != model.KindExhausted {
		t.Errorf("a third long answer: %v", err)
	}
	add(fetch, &linkv1.FetchEventsResponse{Words: []string{"short"}}).Free()
	add(linkv1.LinkService_Execute_FullMethodName, long).Free()
	first.Free()
	add(fetch, long).Free()
	runtime.KeepAlive(second)
	for began := time.Now(); u.bytes.Load() != 0; runtime.GC() {
		if time.Since(began) > time.Minute {
			t.Fatalf("%d bytes are counted of what nobody has any more", u.bytes.Load())
		}
	}
}
