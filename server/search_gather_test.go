package server

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
)

// silentNodes is a set of peers, mounted below /sites, that accept every query and answer none.
type silentNodes struct{}

func (p silentNodes) Search(s *search.Query) []*search.Mount {
	at := router.MountPoint{Path: model.MustPath("/sites"), Link: "berlin"}
	return []*search.Mount{s.Over(p, at, &search.Owners{Tree: s.Node.Tree, Below: at.Path, Sets: new(atomic.Uint64)}, nil)}
}

func (silentNodes) AskSearch(ctx context.Context, _ string, _ *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (silentNodes) AskCount(ctx context.Context, _ string, _ *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestSearchAndCountEndExactly checks that a node that waits in vain for a peer, and perhaps for its
// own busy log, responds within its share of the timeout with its partial results and the missing
// nodes.
func TestSearchAndCountEndExactly(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	system, _ := hq.tree.Lookup(controller.SystemPath)
	if _, err := hq.logs.All[model.LogEvent].Add(t.Context(), system.ID, []model.Event{{Name: "drip", Severity: model.SeverityInfo}}, nil); err != nil {
		t.Fatal(err)
	}
	hq.stop()
	n := hq.openedAt("hq", "127.0.0.1:0") // does not run: nothing in it waits for real time
	t.Cleanup(func() { _ = n.Close() })
	n.searcher.Connect(silentNodes{})
	const timeout = 10 * time.Second
	for _, test := range []struct {
		busy              bool
		searched, counted time.Duration
		missing           int
	}{{false, timeout * 9 / 10, timeout * 9 / 10, 1}, {true, timeout * 9 / 10, timeout - timeout/30, 2}} {
		synctest.Test(t, func(t *testing.T) {
			s, _, _, err := n.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Newest: true})
			if err != nil {
				t.Fatal(err)
			}
			found := 1
			if test.busy {
				s.Reading, found = []chan struct{}{make(chan struct{})}, 0
			}
			began := time.Now()
			if a := s.Run(t.Context(), timeout); time.Since(began) != test.searched || len(a.Events) != found || len(a.Missing) != test.missing {
				t.Errorf("busy %v: a search within %s ends after %s with %d events, and %v are missing", test.busy, timeout, time.Since(began), len(a.Events), a.Missing)
			}
			began = time.Now()
			if a := (&search.Census{Query: s}).Run(t.Context(), timeout); time.Since(began) != test.counted || len(a.Counts) != found || len(a.Missing) != test.missing {
				t.Errorf("busy %v: a count within %s ends after %s with %v, and %v are missing", test.busy, timeout, time.Since(began), a.Counts, a.Missing)
			}
		})
	}
}
