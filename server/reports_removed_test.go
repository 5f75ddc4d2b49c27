package server

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/auth"
	"banyan/server/internal/controller"
	"banyan/server/internal/router"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestHeavyARemovedMeterKeepsItsLabelAndTags(t *testing.T) {
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	start, path := time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC), model.MustPath("/devices/meter")
	if _, err := site.execute(parsedCreation(path.String(), "simulator", "poll_interval=1h")); err != nil {
		t.Fatal(err)
	}
	edit := router.Edit{Op: controller.OpSet, Path: path, Label: new("Old hall"), Tags: model.Tags{"building": "north", "floor": "1"}}
	if _, err := site.execute(router.Request{Op: controller.OpApply, Edits: []router.Edit{edit}}); err != nil {
		t.Fatal(err)
	}
	// The gap across the first midnight makes two days an estimate, but not their sum.
	values := hourlyValues(start, 48, func(h int) any { return 100 + h })
	importValues(t, site.history, "/devices/meter:setpoint", "2h", slices.Concat(values[:20], values[30:])...)
	if _, err := site.execute(router.Request{Op: controller.OpRemove, Path: path}); err != nil {
		t.Fatal(err)
	}
	waitUntil(t, "the label is stored", func() bool {
		_, found, _ := site.env().Store.Record(t.Context(), "history-removed", path.String())
		return found
	})
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/**"))

	waitUntil(t, "the report has the label and an exact total", func() bool {
		got := string(hq.rest(hq.token, http.MethodGet, "/report?type=consumption&variables=setpoint&period=2025-11-03..2025-11-04&timezone=UTC", "").raw)
		return strings.Contains(got, `"/site/devices/meter:setpoint":"Old hall"`) && strings.Contains(got, `{"label":"Total","value":"48"}`) && strings.Contains(got, `"estimated"`)
	})
	hq.reportHas("^2025-11-04,148\n$", "type=query", `query=sum(setpoint{building="north"})`, "period=2025-11-04")
}

func TestHeavyADryRunChecksAndStoresNothing(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.must(parsedCreation("/devices/meter", "simulator", "poll_interval=1h"))
	n.must(parsedCreation("/history/short", "history-policy", "retention=240h"))
	bob, now := n.user("bob", rule("/devices/**", model.RightView)), time.Now().Truncate(time.Second)
	importValues(t, n.history, "/devices/meter:state", "1h", pastValue{now.Add(-48 * time.Hour), "ok"})
	request := func(ages ...time.Duration) *apiv1.ImportHistoryRequest {
		q := &apiv1.ImportHistoryRequest{Address: "/devices/meter:state"}
		for _, age := range ages {
			q.DryRunSamples = append(q.DryRunSamples, &apiv1.HistorySample{Time: now.Add(-age * time.Hour).Format(time.RFC3339), Value: structpb.NewStringValue("failed")})
		}
		return q
	}
	admin := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	for range 2 {
		if got, err := n.history.ImportHistory(admin, request(48, 24)); err != nil || !got.GetDryRun() || got.GetAdded() != 1 || got.GetConflicting() != 1 {
			t.Errorf("got %v, %v", got, err)
		}
	}
	if _, err := n.history.ImportHistory(admin, request(500)); err == nil || !strings.Contains(err.Error(), "beyond retention") {
		t.Errorf("a sample beyond retention: %v", err)
	}
	if _, err := n.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: bob}), request(24)); model.KindOf(err) != model.KindDenied {
		t.Errorf("a user who may only view: %v", err)
	}
}
