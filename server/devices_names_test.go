package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestFoundContextsKeepTheirNames: after a device is started anew, a newcomer whose name sanitises
// alike does not take over an existing context.
func TestFoundContextsKeepTheirNames(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/more" {
			_, _ = io.WriteString(w, "heat{room=\"厨房\"} 1\n")
		}
		_, _ = io.WriteString(w, "heat{room=\"车库\"} 2\n")
	}))
	defer exporter.Close()
	n := startNode(t)
	path := model.MustPath("/devices/house")
	n.must(router.Request{Op: controller.OpCreate, Path: path, Kind: "prometheus", Arguments: []model.Argument{textArgument("url", exporter.URL)}})
	n.must(router.Request{Op: controller.OpCall, Path: path, Name: "poll_now"})
	n.must(router.Request{Op: controller.OpSet, Path: path, Name: "url", Value: model.String(exporter.URL + "/more")})
	n.must(router.Request{Op: controller.OpCall, Path: path, Name: "poll_now"})
	rooms := controller.DirectlyBelow(n.Tree(), model.MustPath("/devices/house/heat"))
	if c, _ := n.Tree().Lookup(model.MustPath("/devices/house/heat/room")); c.Label != "room=车库" || len(rooms) != 2 {
		t.Errorf("the first of %d contexts now belongs to %q", len(rooms), c.Label)
	}
}
