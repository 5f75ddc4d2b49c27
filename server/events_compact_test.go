package server

import (
	"database/sql"
	"errors"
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

func (n *linkedNode) compactEvents() {
	n.must(router.Request{Op: controller.OpCall, Path: controller.EventsPath, Name: "compact"})
}

// TestCompactedEventsAnswerAlike: conditions of every sort count and find the same before and after
// /events:compact, and damage is named by the answer and by the doctor.
func TestCompactedEventsAnswerAlike(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	hall, _ := n.tree.Lookup(model.MustPath("/devices/hall"))
	refers := []model.Argument{{Name: "at", Value: model.Ref(model.Address{Path: hall.Path})}}
	events := []model.Event{
		{Message: "pump 17 stopped", Source: "a", Fields: []model.Argument{{Name: "level", Value: model.Int64(3)}}},
		{Message: "pump 71 stopped", Source: "b", Count: 4, Fields: refers},
		{Message: strings.Repeat("x", 9000) + " pump", Source: "a", Time: 1},
	}
	for i := range events {
		events[i].Name, events[i].Severity = "drip", model.SeverityInfo
	}
	if _, err := n.logs.All[model.LogEvent].Add(t.Context(), hall.ID, events, nil); err != nil {
		t.Fatal(err)
	}
	ask := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	for _, when := range []string{"before", "after"} {
		for where, want := range map[string][2]int{ // found and counted
			`message.contains("pump")`: {2, 2}, `message.contains("17")`: {1, 1}, `!message.matches("p [0-9]+")`: {1, 1}, `fields.level < 4 || count == 4`: {2, 2},
			`time < timestamp("2000-01-01T00:00:00Z") && source == "a"`: {1, 1}, `path.below("/devices") && message.endsWith("stopped")`: {2, 2},
			`fields.at == "/devices/hall"`: {1, 0}, // counts do not look at references
		} {
			filter := &apiv1.EventFilter{Name: "drip", Where: where}
			found, err := n.api.Search(ask, &apiv1.SearchRequest{Filter: filter, Timeout: "60s"})
			counted, counting := n.api.Count(ask, &apiv1.CountRequest{Filter: filter, By: "source", Timeout: "60s"})
			if got := [2]int{len(found.GetEvents()), int(counted.GetTotal())}; errors.Join(err, counting) != nil || got != want {
				t.Errorf("%s, %s: %v, not %v: %v", when, where, got, want, errors.Join(err, counting))
			}
		}
		n.compactEvents()
	}
	env := n.env()
	if compacted := env.Variable(controller.EventsPath, "compacted").Int64(); compacted < 3 {
		t.Errorf("%d events are compacted", compacted)
	}

	n.stop()
	db, err := sql.Open("sqlite3", filepath.Join(n.dir, "events", "00000001.db"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.Exec("UPDATE parts SET data = randomblob(20) WHERE id = 20") // the messages of the first block
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	n.start("berlin")
	found, err := n.api.Search(ask, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Timeout: "60s"})
	if err != nil || len(found.GetEvents()) > 0 || found.GetDamaged() < 3 {
		t.Errorf("%v: %v", found, err)
	}
	if f := worst(t, n.system.LogsFound(), "events"); f.State != doctor.Failed || !strings.Contains(f.Detail, "events/00000001.db") {
		t.Errorf("%+v", f)
	}
}
