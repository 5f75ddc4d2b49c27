package server

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestHeavyARemovedMeterKeepsItsLabelAndTags(t *testing.T) {
	needs.Time(t)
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
	waittest.Until(t, "the label is stored", func() bool {
		_, found, _ := site.env().Store.Record(t.Context(), "history-removed", path.String())
		return found
	})
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/**"))

	waittest.Until(t, "the report has the label and an exact total", func() bool {
		got := string(hq.rest(hq.token, http.MethodGet, "/report?type=consumption&variables=setpoint&period=2025-11-03..2025-11-04&timezone=UTC", "").raw)
		return strings.Contains(got, `"/site/devices/meter:setpoint":"Old hall"`) && strings.Contains(got, `{"label":"Total","value":"48"}`) && strings.Contains(got, `"estimated"`)
	})
	hq.reportHas("^2025-11-04,148\n$", "type=query", `query=sum(setpoint{building="north"})`, "period=2025-11-04")
}

func TestHeavyADryRunChecksAndStoresNothing(t *testing.T) {
	needs.Time(t)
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

func TestHeavyPartsOfARemovedDeviceKeepInheritedTags(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, narrow, site := makeNode(t, "hq"), makeNode(t, "narrow"), makeNode(t, "site")
	const device = "/devices/hall/rack"
	tag := func(path string, tags model.Tags) {
		t.Helper()
		if _, err := site.execute(router.Request{Op: controller.OpApply, Edits: []router.Edit{{Op: controller.OpSet, Path: model.MustPath(path), Tags: tags}}}); err != nil {
			t.Fatal(err)
		}
	}
	createFromText(t, site.Node, "/devices/hall", "folder")
	createFromText(t, site.Node, device, "simulator", "points=4", "group_size=2", "poll_interval=100ms")
	tag("/devices/hall", model.Tags{"building": "north", "role": "any"})
	tag(device, model.Tags{"role": "core"})
	const text = `count(last_over_time({__name__=~"p00.",building="north",role="core"}[1h]))`
	waitForAnswer(t, site.Node, text, time.Now, "4")
	then := time.Now()
	at := func() time.Time { return then }
	if _, err := site.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/hall"), Below: true}); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "the tags are stored", func() bool {
		_, found, _ := site.env().Store.Record(t.Context(), "history-removed", device+"/group-001")
		return found
	})
	site.stop()
	site.start("site")
	createFromText(t, site.Node, "/devices/hall", "folder")
	tag("/devices/hall", model.Tags{"building": "south"})
	linkUp(site, hq, "site", "/site", "view")
	waitForAnswer(t, site.Node, text, at, "4")
	waitForAnswer(t, hq.Node, text, at, "4")

	// The tags of a context are only for those who may see it: users, and consumers.
	for prefix, n := range map[string]*linkedNode{"": site, "/site": hq} {
		who := administrator
		var err error
		if who.Scope, err = access.NewScope("part", []access.Rule{{Pattern: model.MustPattern(prefix + device + "/group-000"), Right: model.RightView}}); err != nil {
			t.Fatal(err)
		}
		waittest.Until(t, "who sees only a part gets it without tags", func() bool {
			got := queryAt(t, n.Node, who, "p000", then).GetSeries()
			return len(got) == 1 && got[0].GetLabels()["role"]+got[0].GetLabels()["building"] == ""
		})
	}
	invitation := narrow.call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", device+"/group-000"))
	waittest.Until(t, "a consumer of only a part gets it without tags", func() bool {
		got := queryAt(t, narrow.Node, administrator, "p000", then).GetSeries()
		return len(got) == 1 && got[0].GetLabels()["role"]+got[0].GetLabels()["building"] == ""
	})
}
