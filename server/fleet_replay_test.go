package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"google.golang.org/protobuf/types/known/structpb"
)

// pastFleet is three tiers with an assignment. Its period is the six hours before end.
type pastFleet struct {
	tiers
	end time.Time
}

const farSite = "/regions/north/sites/berlin"

func makePastFleet(t *testing.T) *pastFleet {
	f := &pastFleet{makeTiers(t), time.Now().Add(-time.Hour)}
	f.berlin.set("/system", "accept_fleet", model.Bool(true))
	createFromText(t, f.berlin.Node, "/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 90")
	createFromText(t, f.hq.Node, "/fleet/base", "fleet-assignment", "sites=/regions/*, /regions/*/sites/*", "enabled=false", "secrets=web: "+secretWord,
		`file=contexts: {/alerts/hot: {kind: alert, settings: {watch: "/devices/*:setpoint", when: value > 80}},
  /devices/web: {kind: http, settings: {url: "http://web.invalid/", username: u, password: {secret: web}}}}`)
	f.hq.waits(farSite+"/system:fleet_managed", is("true good"))
	f.hq.waits("/regions/north/system:fleet_managed", is("false good"))
	f.hq.waits(farSite+"/checks:notify", is("true good"))
	f.hq.waits(farSite+"/alerts/hot:watched", is("1 good"))
	return f
}

// record gives a variable of berlin one value for each of the last hours of the period.
func (f *pastFleet) record(address string, values ...float64) {
	q := &apiv1.ImportHistoryRequest{Address: address, Hold: "90m"}
	for i, v := range values {
		at := f.end.Add(time.Duration(i-len(values)) * time.Hour)
		q.Samples = append(q.Samples, &apiv1.HistorySample{Time: model.TimeOf(at).String(), Value: structpb.NewNumberValue(v)})
	}
	if _, err := f.berlin.history.ImportHistory(f.berlin.asks("admin"), q); err != nil {
		f.hq.t.Fatal(err)
	}
}

// call returns the results of a function at hq as text, or its error.
func (f *pastFleet) call(who access.Principal, path, function string, arguments ...model.Argument) string {
	period := []model.Argument{
		{Name: "from", Value: model.Instant(model.TimeOf(f.end.Add(-6 * time.Hour)))}, {Name: "until", Value: model.Instant(model.TimeOf(f.end))},
	}
	q := router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: function, Arguments: append(period, arguments...)}
	response, err := f.hq.router.Execute(f.hq.t.Context(), who, q)
	if err != nil {
		return err.Error()
	}
	var text strings.Builder
	for _, r := range response.Results {
		if table := r.Value.Table(); table != nil {
			fmt.Fprintln(&text, r.Name, len(table.Rows), table.Rows)
		} else {
			fmt.Fprintln(&text, r.Name, r.Value)
		}
	}
	return text.String()
}

func (f *pastFleet) try(contexts string) string {
	return f.call(administrator, "/fleet/base", "try", textArgument("file", "contexts: {"+contexts+"}"))
}

func (f *pastFleet) expect(got string, wanted ...string) {
	f.hq.t.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) || leaks(got) {
			f.hq.t.Errorf("want %q and nothing hidden in:\n%s", want, got)
		}
	}
}

func TestHeavyFleetReplaysDefinitionsThroughARelay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	f := makePastFleet(t)
	stored := func() string { return f.call(administrator, "/fleet/base", "try") }
	f.expect(stored(), "No site has replayed anything. The result is unknown at 1 site", "berlin unknown - - ", "complete false")

	f.record("/devices/sim:setpoint", 85, 20, 95, 20, 85, 20)
	f.expect(stored(), "would have raised 3 alerts in 6 hours at 1 site, instead of 1.", "berlin complete 3 1 ", "north not-managed - - ", "complete true")

	const hot = `/alerts/hot: {kind: alert, settings: {watch: "/devices/*:setpoint", `
	for contexts, want := range map[string]string{
		hot + `when: value > 90}}`:                 "berlin unchanged - - ",
		hot + `when: value > 90, enabled: false}}`: "berlin complete 0 1 ",
		hot + `when: value > 80, delay: 2h}}`:      "berlin complete 0 1 ",
		hot + `warning_at: 84.5, when: null}}`:     "berlin complete 3 1 ",
		hot + `when: value >}}`:                    "berlin unknown - - ",

		`/alerts/new: {kind: alert, settings: {query: setpoint > 90}}`:                    "berlin complete 1 0 ",
		`/alerts/new: {kind: alert, settings: {query: absent_metric > 90}}`:               "berlin unknown - - ",
		`/alerts/new: {kind: alert, settings: {log: event, when: "true"}}`:                "berlin unknown - - ",
		hot + `when: value > 80}}, /alerts/alert-log: {settings: {clear_after: 2h}}`:      "berlin partial 3 1 /alerts/alert-log: ",
		`/devices/a: {kind: http, settings: {url: "http://a/", password: {secret: new}}}`: "berlin unchanged",
	} {
		f.expect(f.try(contexts), want)
	}
	if got := f.berlin.read("/alerts/hot:when"); got != "value > 90 good" || f.berlin.has("/alerts/new") {
		t.Errorf("the replay has changed the site; when is %s", got)
	}

	// A device with only a part of the period.
	createFromText(t, f.berlin.Node, "/devices/young", "simulator", "points=0", "poll_interval=1h")
	f.record("/devices/young:setpoint", 85, 20)
	f.expect(stored(), "raised 4 alerts", "The result is partial at 1 site", "berlin partial 4 1 ", "complete false")

	f.berlin.stop()
	waittest.Until(t, "berlin is offline", func() bool { return strings.Contains(stored(), "berlin unknown - - the site is offline") })
}

func TestHeavyFleetReplayShowsNothingOfHiddenDevicesAndSites(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	f := makePastFleet(t)
	f.record("/devices/sim:setpoint", 85, 20, 95, 20, 85, 20)
	eva := f.hq.confinedUser("eva", rule(farSite+hiddenDevice+"/**", model.RightNone), rule(farSite+"/**", model.RightView), rule("/fleet/**", model.RightConfigure))
	alone := f.call(eva, "/fleet/base", "try")
	f.expect(alone, "sites 1 ", "berlin complete 3 1 ")

	createFromText(t, f.berlin.Node, hiddenDevice, "simulator", "points=0", "poll_interval=1h")
	f.record(hiddenDevice+":setpoint", 4711.25, 20)
	f.expect(f.call(administrator, "/fleet/base", "try"), "sites 2 ", "berlin partial 4 2 ")
	if got := f.call(eva, "/fleet/base", "try"); got != alone {
		t.Errorf("a hidden device has changed the answer:\n%s", got)
	}

	unsaved := []model.Argument{textArgument("sites", "/**"), textArgument("file", "contexts: {/alerts/hot: {kind: alert, settings: {query: setpoint > 80, watch: null, when: null}}}")}
	viewer := f.hq.confinedUser("viewer", rule("/**", model.RightView))
	f.expect(f.call(viewer, "/system", "try_assignment", unsaved...), "needs configure on /fleet")
	f.expect(f.call(viewer, "/fleet/base", "try"), "denied")
	f.expect(f.call(administrator, "/system", "try_assignment", unsaved...), "berlin partial 4 2 ")

	noAlerts := f.hq.confinedUser("omar", rule(farSite+"/alerts/**", model.RightNone), rule("/**", model.RightConfigure))
	f.expect(f.call(noAlerts, "/fleet/base", "try"), "berlin unknown - - ")
}

func TestHeavyFleetReplaysShippedChecks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	f := makePastFleet(t)
	for _, device := range []string{"/devices/host", hiddenDevice} {
		createFromText(t, f.berlin.Node, device, "host", "poll_interval=1h")
		f.berlin.waits(device+":state", is("ok good"))
		f.record(device+":cpu_percent", 60, 10, 99, 10, 60, 10)
	}
	const lower = "/checks/cpu: {kind: check-override, settings: {check: cpu, warning: 50"
	waittest.Until(t, "the checks are known", func() bool { return strings.Contains(f.try(lower+"}}"), "berlin complete 6 2 check cpu") })

	f.expect(f.try(lower+", target: /devices/host}}"), "berlin complete 3 1 ")
	f.expect(f.try(lower+", hysteresis: 45}}"), "berlin complete 2 2 ")
	f.expect(f.try(lower+", delay: 2h}}"), "berlin complete 0 2 ")
	f.expect(f.try(lower+", enabled: false}}"), "berlin complete 0 2 ")
	f.expect(f.try(lower+", tags: role=none}}"), "berlin complete 0 0 ")
	f.expect(f.try(lower+", name: eth*}}"), "berlin complete 0 0 ")
	f.expect(f.try("/alerts/checks: {settings: {enabled: false}}"), "berlin partial 0 2 ")
	f.expect(f.try(lower+", critical: 40}}"), "berlin unknown - - ", "is beyond the critical threshold")

	eva := f.hq.confinedUser("eva", rule(farSite+hiddenDevice+"/**", model.RightNone), rule("/**", model.RightConfigure))
	f.expect(f.call(eva, "/fleet/base", "try", textArgument("file", "contexts: {"+lower+"}}}")), "berlin complete 3 1 ")

	cpu := textArgument("check", "cpu")
	f.expect(f.call(eva, farSite+"/alerts/checks", "test", cpu), "alerts 1 [[/devices/host:cpu_percent cpu ", "state complete")
	f.expect(f.call(eva, farSite+"/alerts/checks", "test", cpu, textArgument("changes", "warning=50")), "alerts 3 ")
	f.expect(f.call(eva, farSite+"/alerts/checks", "test", textArgument("check", "cpv")), "alerts 0 ", "state unknown")
	f.expect(f.call(eva, farSite+"/alerts/checks", "test"), "alerts 1 ", "state partial")
	f.expect(f.call(eva, farSite+"/alerts/hot", "test", cpu), "this definition has no checks")
}

// tryReplay is the step of the matrix of rights that looks at counts. Both devices are above the
// stored limit, and only the hidden one is above the new limit.
func (p *placement) tryReplay() {
	counts := func() string {
		return p.ok(p.user, p.fill("call {root}/checks:replay"), p.fillAll(matrixArguments["checks:replay"])...)["counts"]
	}
	p.untilText(counts, "partial")
	if got := counts(); !strings.Contains(got, "/alerts/hot partial 0 1 ") {
		p.t.Errorf("the replay has counted %s", got)
	}
}
