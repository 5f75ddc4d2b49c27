package server

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestSearchTerms goes from the API to the store; TestMixedLinks in topologies/compat crosses links.
func TestSearchTerms(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/fw"), Kind: controller.KindFolder})
	events := n.eventsAPI(n.token)
	_, err := events.Append(t.Context(), &apiv1.AppendRequest{Path: "/devices/fw", Events: []*apiv1.Event{
		{Name: "message", Source: "fw1", Message: "deny from 192.168.1.10"}, {Name: "message", Source: "fw2", Message: "from 192.168.10.1 deny"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text     string
		anywhere bool
		want     uint64
	}{{"from deny", false, 2}, {`"deny from"`, false, 1}, {"192.168.1.10", false, 1}, {"fw2", false, 0}, {"fw2 deny", true, 1}} {
		filter := &apiv1.EventFilter{Path: "/devices/fw", Name: "message", Text: c.text, Anywhere: c.anywhere}
		counted, err := events.Count(t.Context(), &apiv1.CountRequest{Filter: filter})
		if err != nil || counted.GetTotal() != c.want {
			t.Errorf("count of %s: %v, %v", c.text, counted, err)
		}
		read, err := events.Read(t.Context(), &apiv1.ReadRequest{Filter: filter})
		if err != nil || uint64(len(read.GetEvents())) != c.want {
			t.Errorf("read of %s: %v, %v", c.text, read, err)
		}
	}
}
