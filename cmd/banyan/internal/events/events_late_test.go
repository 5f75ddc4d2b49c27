package events

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// recovering answers searches for events of three nodes; berlin is missing until it was asked for a second time, and munich stays away.
type recovering struct {
	apiv1connect.EventServiceClient
	asked map[string]int
}

func (r *recovering) Search(_ context.Context, q *apiv1.SearchRequest) (*apiv1.SearchResponse, error) {
	r.asked[q.GetFilter().GetPath()]++
	event := func(node, message, committed string) *apiv1.Event {
		return &apiv1.Event{Node: node, Position: "1-1-" + message, Path: "/" + node, Message: message, Committed: committed}
	}
	copied := event("berlin", "a copied one", "2026-01-02T15:04:05Z")
	missing := func(name string) *apiv1.MissingNode {
		return &apiv1.MissingNode{Id: name, Name: name, Path: "/" + name, Reason: "down"}
	}
	switch path := q.GetFilter().GetPath(); {
	case path == "/berlin" && r.asked[path] == 2:
		return &apiv1.SearchResponse{Events: []*apiv1.Event{event("berlin", "the newest", "2026-01-02T15:04:07Z"), event("berlin", "another one", "2026-01-02T15:04:06.5Z"), event("berlin", "copied as well", "2026-01-02T15:04:06Z"), copied}}, nil
	case path == "/berlin":
		return &apiv1.SearchResponse{Events: []*apiv1.Event{copied, event("berlin", "copied as well", "2026-01-02T15:04:06Z")}, Missing: []*apiv1.MissingNode{missing("berlin")}}, nil
	case path == "/munich":
		return &apiv1.SearchResponse{Missing: []*apiv1.MissingNode{missing("munich")}}, nil
	}
	return &apiv1.SearchResponse{Events: []*apiv1.Event{copied}, Missing: []*apiv1.MissingNode{missing("berlin"), missing("munich")}}, nil
}

// TestLateAnswers checks that events of missing nodes are printed once those answer, without repeats,
// and that nodes that stay offline are named.
func TestLateAnswers(t *testing.T) { synctest.Test(t, lateAnswers) }

func lateAnswers(t *testing.T) {
	var out, errs bytes.Buffer
	c := &cli.Invocation{Out: &out, Errs: &errs}
	f := &eventFlags{late: time.Hour, limit: 100}
	at := &cli.Client{Target: &cli.Target{What: "the node"}, Events: &recovering{asked: map[string]int{}}, Bearer: "known"}
	late := lateSearch{at, &apiv1.SearchRequest{Newest: true}, f, map[[2]string]bool{}}
	lacks, err := searchAll(t.Context(), at, late.q, f, func(page []*apiv1.Event) error {
		late.markSeen(page)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	left, err := late.run(t.Context(), lacks.missing, showLate(c, f))
	if err != nil || len(left) != 1 || left[0].GetName() != "munich" {
		t.Errorf("%v are left, %v", left, err)
	}
	if got := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(got, "/berlin copied as well") || !strings.Contains(got, "/berlin another one") || !strings.HasSuffix(got, "/berlin the newest") || strings.Contains(got, "a copied one") {
		t.Errorf("shown is %s", got)
	}
	if errs.String() != "berlin has answered: 3 more\n" {
		t.Errorf("said is %s", &errs)
	}
}
