package server

import (
	"context"
	"math/rand/v2"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
)

// TestLongEventsAreRead checks that responses stay within their size limit however long the events
// are, and that no event is missing from the pages or from a stream that starts before them.
func TestLongEventsAreRead(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	const all = 60
	system, _ := n.tree.Lookup(controller.SystemPath)
	before := n.logs.All[model.LogEvent].Kept.Last()
	random := rand.NewChaCha8([32]byte{}) // so that compressing does not help
	for range all / 10 {
		long := make([]model.Event, 10)
		for i := range long {
			raw := make([]byte, 200_000)
			_, _ = random.Read(raw)
			long[i] = model.Event{Name: "long", Severity: model.SeverityInfo, Raw: raw}
		}
		if _, err := n.logs.All[model.LogEvent].Add(t.Context(), system.ID, long, nil); err != nil {
			t.Fatal(err)
		}
	}
	filter := &apiv1.EventFilter{Name: "long"}
	for _, newest := range []bool{false, true} {
		if read := n.readEvents(n.token, &apiv1.ReadRequest{Filter: filter, Limit: eventrecorder.MostRead, Newest: newest}); len(read) != all {
			t.Errorf("newest first %v: %d of %d are read", newest, len(read), all)
		}
	}
	tail, err := n.eventsAPI(n.token).Tail(t.Context(), &apiv1.TailRequest{Filter: filter, After: strconv.FormatInt(int64(before), 10)})
	if err != nil {
		t.Fatal(err)
	}
	defer tail.Close()
	for told := 0; told < all; told += len(tail.Msg().GetEvents()) {
		if !tail.Receive() {
			t.Fatalf("after %d of %d: %v", told, all, tail.Err())
		}
	}
}

// TestReadersTakeTurns checks that once the maximum number of readers scan the log, further readers
// wait for a while and are then asked to retry. A reader of new events only does not wait.
func TestReadersTakeTurns(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.stop()
	n.Node = n.openedAt("berlin", "127.0.0.1:0") // does not run: nothing in it waits for real time
	t.Cleanup(func() { _ = n.Close() })
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}))
		defer cancel()
		n.searcher.Searching = make(chan struct{}) // no free slot for any reader
		began := false
		tell := func(*apiv1.TailResponse) error {
			began = true
			cancel()
			return nil
		}
		for what, ask := range map[string]func() error{
			"a page":                               func() error { _, err := n.api.Read(ctx, &apiv1.ReadRequest{}); return err },
			"a stream that begins with the newest": func() error { return n.api.TailTo(ctx, &apiv1.TailRequest{Last: 5}, tell) },
			"a stream that goes on": func() error {
				return n.api.TailTo(ctx, &apiv1.TailRequest{After: "1"}, func(*apiv1.TailResponse) error { return nil })
			},
		} {
			asked := time.Now()
			if err := ask(); model.KindOf(err) != model.KindTimeout || time.Since(asked) != search.LongestSearch {
				t.Errorf("%s ends after %s: %v", what, time.Since(asked), err)
			}
		}
		asked := time.Now()
		if _ = n.api.TailTo(ctx, &apiv1.TailRequest{}, tell); !began || time.Since(asked) != 0 {
			t.Errorf("a stream of what comes has begun: %v, after %s", began, time.Since(asked))
		}
	})
}
