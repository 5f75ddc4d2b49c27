package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// confinedUser creates a user, and returns the principal.
func (n *linkedNode) confinedUser(name string, rules ...access.Rule) access.Principal {
	n.t.Helper()
	q := creation("/users/"+name, controller.KindUser, "password=correct horse")
	q.Arguments = append(q.Arguments, model.Argument{Name: auth.SettingRules, Value: auth.RulesValue(rules)})
	n.must(q)
	return access.Principal{Chain: access.Chain{Person: access.Person{Name: name}}}
}

// stopOf returns the request that stops all that a user has saved.
func stopOf(user string) router.Request {
	return router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "stop_authored", Arguments: []model.Argument{textArgument("user", user)}}
}

func TestHeavyNarrowingReachesWhatWasSaved(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const site = "/regions/north/sites/berlin"
	n := makeTiers(t)
	for name, value := range map[string]float64{"a": 1, "b": 2, "c": 4, "vault": 8} {
		createFromText(t, n.berlin.Node, "/devices/hall/"+name, "simulator", "points=0", "poll_interval=1s")
		n.berlin.waits("/devices/hall/"+name+":all_bool", is("true good"))
		n.berlin.set("/devices/hall/"+name, "setpoint", model.Float64(value))
	}
	without := func(devices ...string) (rules []access.Rule) {
		for _, name := range devices {
			rules = append(rules, rule(site+"/devices/hall/"+name+"/**", model.RightNone))
		}
		return append(rules, rule(site+"/**", model.RightConfigure))
	}
	sumIs := func(want string) {
		t.Helper()
		n.berlin.waits("/models/m:total", is(want+" good"))
	}

	eva := n.hq.confinedUser("eva", without("vault")...)
	save := parsedCreation(site+"/models/m", "model", "interval=1s", `formulas=total = sum(values("/devices/hall/*:setpoint"))`)
	if _, err := n.hq.router.Execute(t.Context(), eva, save); err != nil {
		t.Fatal(err)
	}
	sumIs("7")
	if stored := n.berlin.read("/models/m:principal"); strings.Contains(stored, "vault") || !strings.Contains(stored, `"author"`) {
		t.Errorf("the author names a hidden device, or lacks the key to their restriction: %s", stored)
	}

	n.hq.set("/users/eva", auth.SettingRules, auth.RulesValue(without("vault", "c")))
	sumIs("3")

	// The site remembers the rights while it is alone, and a sweep spares them.
	n.north.set("/links/berlin", auth.SettingEnabled, model.Bool(false))
	n.berlin.authors.Sweep(t.Context(), time.Now())
	n.berlin.stop()
	n.berlin.start("berlin")
	for name, value := range map[string]float64{"a": 10, "b": 20, "c": 40, "vault": 80} {
		n.berlin.waits("/devices/hall/"+name+":all_bool", is("true good"))
		n.berlin.set("/devices/hall/"+name, "setpoint", model.Float64(value))
	}
	sumIs("30")

	// It learns of a narrower export of the region when it returns.
	n.north.set("/exports/hq", "paths", model.String("/sites/*/models/**,/sites/*/devices/hall/b/**,/sites/*/devices/hall/c/**"))
	n.north.set("/links/berlin", auth.SettingEnabled, model.Bool(true))
	sumIs("20")

	n.hq.set("/users/eva", auth.SettingRules, auth.RulesValue(without()))
	sumIs("60")

	// It keeps her last rights, and a new user of the same name has no effect on them.
	n.hq.remove("/users/eva")
	n.hq.confinedUser("eva", without("b")...)
	waittest.Until(t, "the site knows that she has left", func() bool {
		return slices.ContainsFunc(n.berlin.authors.Of("north"), func(r *linkv1.Restriction) bool { return len(r.GetKept()) > 0 })
	})
	n.berlin.set("/devices/hall/b", "setpoint", model.Float64(21))
	sumIs("61")
	waittest.Until(t, "her own node asks for a review", func() bool {
		return slices.ContainsFunc(n.hq.alerts.Open(), func(a *alerts.Alert) bool { return strings.Contains(a.Message, "eva has left") })
	})

	n.hq.must(stopOf("eva"))
	n.berlin.waits("/models/m:total", func(got string) bool { return !strings.HasSuffix(got, " good") })

	n.berlin.remove("/models/m")
	n.berlin.authors.Sweep(t.Context(), time.Now())
	if len(n.berlin.authors.All()) != 0 {
		t.Error("the restriction of a removed definition stays")
	}
}

func TestDoctorListsWhatHasTheExportsRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const site = "/regions/north/sites/berlin"
	n := makeTiers(t)
	n.hq.must(creation(site+"/models/new", "model", "formulas=x = 1"))
	old := creation(site+"/models/old", "model", "formulas=x = 1")
	old.OfNode = true // as an older release sends it
	n.hq.must(old)
	n.berlin.waits("/models/old:x", is("1 good"))

	answer, err := n.berlin.execute(router.Request{Op: controller.OpCall, Path: controller.SystemPath, Name: "doctor"})
	if err != nil {
		t.Fatal(err)
	}
	var report strings.Builder
	for _, result := range answer.Results {
		if result.Value.Type() == model.TypeTable {
			for _, row := range result.Value.Table().Rows {
				for _, cell := range row {
					report.WriteString(cell.Text() + " ")
				}
			}
		}
	}
	if got := report.String(); !strings.Contains(got, "/models/old was saved through an older release") || strings.Contains(got, "/models/new") {
		t.Errorf("doctor says: %s", got)
	}
}

func TestHeavyAssignmentTakesItsDefinitionsOver(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	site.set("/system", "accept_fleet", model.Bool(true))
	linkUp(site, hq, "site", "/sites/a", "configure")
	eva := hq.confinedUser("eva", rule("/**", model.RightConfigure))
	file := "version: 1\npath: /\ncontexts:\n  /models/m: {kind: model, settings: {formulas: x = 1, interval: 1s}}\n"
	if _, err := hq.router.Execute(t.Context(), eva, creation("/fleet/base", "fleet-assignment", "sites=/sites/*", "file="+file)); err != nil {
		t.Fatal(err)
	}
	site.waits("/models/m:x", is("1 good"))

	hq.remove("/users/eva")
	hq.waits("/fleet/base:problem", func(got string) bool { return strings.Contains(got, "its author") })
	hq.set("/fleet/base", "enforce", model.Bool(false))
	site.waits("/models/m:author", func(got string) bool { return strings.HasPrefix(got, "admin@hq") })
	site.waits("/models/m:x", is("1 good"))
}
