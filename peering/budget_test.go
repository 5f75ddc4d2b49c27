package peering

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/peer"
	pb "google.golang.org/protobuf/proto"
)

// A peer's concurrent requests are read one at a time, and all are answered.
func TestRequestsAreReadOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: peerAuthInfo{conn: &peerConn{budget: newRequestBudget(peerBudget)}}})
		method := budgeted(grpc.ServiceDesc{Methods: []grpc.MethodDesc{{Handler: func(_ any, _ context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			return nil, read(&linkv1.ExecuteRequest{})
		}}}}).Methods[0].Handler
		var mu sync.Mutex
		now, most, done := 0, 0, 0
		reads := func(by int) {
			mu.Lock()
			defer mu.Unlock()
			now += by
			most = max(most, now)
		}
		var work sync.WaitGroup
		for range 20 {
			work.Go(func() {
				_, err := method(nil, ctx, func(any) error {
					reads(1)
					time.Sleep(time.Second)
					reads(-1)
					return nil
				}, nil)
				mu.Lock()
				defer mu.Unlock()
				if err != nil {
					t.Error(err)
				}
				done++
			})
		}
		work.Wait()
		if most != 1 || done != 20 {
			t.Errorf("%d were read at once, %d of 20 came to an end", most, done)
		}
	})
}

// A running request blocks no other: another from the same peer is read and answered meanwhile.
func TestRequestThatLastsHoldsUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: peerAuthInfo{conn: &peerConn{budget: newRequestBudget(peerBudget)}}})
		goes, done := make(chan struct{}), make(chan struct{})
		method := budgeted(grpc.ServiceDesc{Methods: []grpc.MethodDesc{{Handler: func(lasts any, _ context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			err := read(&linkv1.ExecuteRequest{})
			if lasts.(bool) {
				<-goes
			}
			return nil, err
		}}}}).Methods[0].Handler
		ask := func(lasts bool) {
			if _, err := method(lasts, ctx, func(any) error { return nil }, nil); err != nil {
				t.Error(err)
			}
			done <- struct{}{}
		}
		go ask(true)
		synctest.Wait()
		go ask(false)
		synctest.Wait()
		select {
		case <-done:
		default:
			t.Error("it waits for one that is still being done")
		}
		close(goes)
		<-done
	})
}

// A request that would decompress to a peer's whole budget waits until the peer's previous request is
// done, and until at least half a second after that one was decompressed.
func TestLargeRequestIsUnpackedWhenThereIsRoom(t *testing.T) {
	needs.Time(t)
	synctest.Test(t, func(t *testing.T) {
		table := &modelv1.Table{Columns: []*modelv1.Column{{Name: "a"}}}
		for range model.MaxTableRows {
			table.Rows = append(table.Rows, &modelv1.Row{Cells: []*modelv1.Value{{Kind: &modelv1.Value_Bool{Bool: true}}, {}}})
		}
		raw, err := pb.Marshal(&linkv1.ExecuteRequest{Operation: &linkv1.ExecuteRequest_Set{Set: &linkv1.SetOperation{Value: &modelv1.Value{Kind: &modelv1.Value_Table{Table: table}}}}})
		if err != nil {
			t.Fatal(err)
		}
		ctx := peer.NewContext(t.Context(), &peer.Peer{AuthInfo: peerAuthInfo{conn: &peerConn{budget: newRequestBudget(peerBudget)}}})
		goes, unpacked := make(chan struct{}), make(chan time.Time, 3)
		method := budgeted(grpc.ServiceDesc{Methods: []grpc.MethodDesc{{Handler: func(_ any, _ context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			var q linkv1.ExecuteRequest
			if err := read(&q); err != nil || len(q.GetSet().GetValue().GetTable().GetRows()) != model.MaxTableRows {
				t.Errorf("it was read as %d rows: %v", len(q.GetSet().GetValue().GetTable().GetRows()), err)
			}
			unpacked <- time.Now()
			<-goes
			return nil, nil
		}}}}).Methods[0].Handler
		began := time.Now()
		for range cap(unpacked) {
			go func() {
				_, _ = method(nil, ctx, func(into any) error { return proto.Codec{}.Unmarshal(mem.BufferSlice{mem.SliceBuffer(raw)}, into) }, nil)
			}()
		}
		time.Sleep(3 * time.Second)
		if len(unpacked) != 1 {
			t.Errorf("%d are unpacked at once", len(unpacked))
		}
		close(goes)
		for i, want := range []time.Duration{0, 3 * time.Second, 3*time.Second + peerBudget*time.Second/maxDecodeRate} {
			if at := (<-unpacked).Sub(began); at != want {
				t.Errorf("number %d was unpacked after %s, wanted %s", i+1, at, want)
			}
		}
		synctest.Wait()
		time.Sleep(time.Second) // the last request's budget is refunded
	})
}

// A burst of as many requests as a connection carries is read at once. A continuous stream is read at
// a steady rate.
func TestRequestsWithoutAPauseArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newRequestBudget(peerBudget)
		ask := func(times int) time.Duration {
			began := time.Now()
			for range times {
				share, err := i.read(t.Context(), func(any) error { return nil }, &linkv1.ExplainRequest{})
				if err != nil {
					t.Fatal(err)
				}
				i.release(share)
			}
			return time.Since(began).Round(time.Millisecond)
		}
		if first, then := ask(maxStreams), ask(requestRate); first != 0 || then != time.Second {
			t.Errorf("the first took %s, %d more %s", first, requestRate, then)
		}
	})
}

// A peer's last request may name withdrawn paths, and its next one may never come.
func TestReadBufferForgetsTheLastRequest(t *testing.T) {
	for _, repeats := range []int{1, maxReusedFrame} {
		sent := &linkv1.HistoryRequest{Export: strings.Repeat("secret", repeats)}
		receive := func(into any) (err error) {
			into.(*proto.RawFrame).Bytes, err = pb.Marshal(sent)
			return err
		}

		budget, got := newRequestBudget(peerBudget), &linkv1.HistoryRequest{}
		if _, err := budget.read(t.Context(), receive, got); err != nil || !pb.Equal(got, sent) {
			t.Fatalf("the request of %d words was not read as it was sent: %v", repeats, err)
		}
		if kept := budget.frame.Bytes; cap(kept) > maxReusedFrame || bytes.Contains(kept[:cap(kept)], []byte("secret")) {
			t.Errorf("a request of %d words is still in the buffer of %d bytes", repeats, cap(kept))
		}
	}
}
