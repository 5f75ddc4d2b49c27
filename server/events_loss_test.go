package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestHeavyLostEventFileIsReported: searches and counts on the node and above it, its gaps and the
// doctor all name a lost file, until it is back.
func TestHeavyLostEventFileIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	system, _ := berlin.tree.Lookup(model.MustPath("/system"))
	if _, err := berlin.logs.All[model.LogEvent].Add(t.Context(), system.ID, []model.Event{{Name: "drip", Severity: model.SeverityDebug}}, nil); err != nil {
		t.Fatal(err)
	}
	ask, filter := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.EventFilter{Name: "drip"}
	answers := func(events int, missing string) {
		t.Helper()
		for _, n := range []*linkedNode{berlin, hq} {
			n.until("the search and the count name "+missing, func() bool {
				found, _ := n.api.Search(ask, &apiv1.SearchRequest{Filter: filter, Timeout: "60s"})
				counted, _ := n.api.Count(ask, &apiv1.CountRequest{Filter: filter, Timeout: "60s"})
				named := ""
				for _, m := range append(found.GetMissing(), counted.GetMissing()...) {
					named += m.GetName() + " " + m.GetReason() + ";"
				}
				return found != nil && counted != nil && len(found.GetEvents()) == events && int(counted.GetTotal()) == events && named == missing+missing
			})
		}
	}
	move := func(from, to string) {
		t.Helper()
		berlin.stop()
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
		berlin.start("berlin")
	}
	file, aside := filepath.Join(berlin.dir, "events", "00000001.db"), filepath.Join(t.TempDir(), "aside")
	move(file, aside)
	answers(0, "berlin damaged;")
	called, err := berlin.execute(router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: "gaps"})
	if err != nil {
		t.Fatal(err)
	}
	if gaps := called.Results[0].Value.Table().Rows; len(gaps) == 0 || gaps[0][0].Text() != "berlin" {
		t.Errorf("gaps: %v", gaps)
	}
	if page, err := berlin.api.Read(ask, &apiv1.ReadRequest{Filter: filter}); err != nil || page.GetDamaged() == 0 {
		t.Errorf("%v: %v", page, err)
	}
	if f := worst(t, berlin.system.LogsFound(), "events"); f.State != doctor.Failed || !strings.Contains(f.Detail, "events/00000001.db is missing") {
		t.Errorf("%+v", f)
	}
	move(aside, file)
	answers(1, "")
	if found := berlin.system.LogsFound(); len(found) > 0 {
		t.Errorf("%+v", found)
	}
}
