package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const (
	laboeBefore = "/sites/laboe"
	laboeAfter  = "/north/sites/laboe"
	movedMeter  = laboeAfter + "/devices/meter"
)

// tryLinks calls a function of /links, and returns its results as text.
func (n *alertNetwork) tryLinks(place, function string, arguments ...string) (map[string]string, error) {
	texts, results := map[string]string{}, map[string]string{}
	for _, argument := range arguments {
		name, value, _ := strings.Cut(argument, "=")
		texts[name] = value
	}
	done, err := n.at(place).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/links", Function: function, Texts: texts})
	for _, r := range done.GetResults() {
		value := r.GetValue()
		if table := value.GetStructValue(); table != nil {
			value = table.GetFields()["rows"]
		}
		results[r.GetName()] = fmt.Sprint(value.AsInterface())
	}
	return results, err
}

func (n *alertNetwork) callLinks(place, function string, arguments ...string) map[string]string {
	n.Helper()
	results, err := n.tryLinks(place, function, arguments...)
	n.must(err)
	return results
}

func (n *alertNetwork) refusesLinks(want, place, function string, arguments ...string) {
	n.Helper()
	_, err := n.tryLinks(place, function, arguments...)
	n.contains("the refusal of "+function, fmt.Sprint(err), want)
}

// moveLaboe prepares the move, and returns the argument for join and the report.
func (n *alertNetwork) moveLaboe(more ...string) (token, report string) {
	n.Helper()
	n.set("north", "/exports/hq:right", "administer")
	time.Sleep(10 * time.Second)
	done := n.callLinks("hq", "move_site", append(more, "path="+laboeBefore, "to="+laboeAfter, "addresses="+linksAddress("north"))...)
	return "token=" + done["token"], done["references"]
}

func (n *alertNetwork) expectMoves(want string) {
	n.Helper()
	time.Sleep(45 * time.Second)
	n.contains("the moves", n.callLinks("hq", "moves")["moves"], want)
}

func TestSiteMovesBelowARegion(t *testing.T) {
	needs.Time(t)
	r := newTold(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "paths="+laboeBefore)
		n.create("hq", "/alerts/named", "alert", "watch="+laboeMeter+":setpoint", "when=value > 90", "message=named")
		n.create("hq", "/alerts/any", "alert", "watch=/**/meter:setpoint", "when=value > 80", "message=any")
		n.create("pier@hq", laboeBefore+"/alerts/own", "alert", "watch=/devices/meter:setpoint", "when=value > 70", "message=own")
		n.set("laboe", "/system:accept_fleet", "true")
		n.create("hq", "/fleet/base", "fleet-assignment", "sites="+laboeBefore,
			`file=contexts: {/alerts/fleet: {kind: alert, settings: {watch: "/devices/meter:setpoint", when: value > 100, message: fleet}}}`)
		n.set("laboe", "/devices/meter:setpoint", "75")
		r.expect(n, time.Minute, "raised own 75")
		n.set("laboe", "/devices/meter:setpoint", "85")
		r.expect(n, time.Minute, "raised any 85")
		n.acknowledgeAll("hq")
		r.expect(n, time.Minute, "acknowledged any 85; acknowledged own 85")
		n.set("laboe", "/devices/meter:setpoint", "95")
		r.expect(n, time.Minute, "raised named 95")
		n.create("hq", "/alerts/door", "alert", "log=event", `when=source == "door"`, "message=door")
		n.create("hq", laboeBefore+"/maintenance/night", "maintenance", "paths=/devices", "at=23:00", "duration=1m")
		door := []*apiv1.Event{{Source: "door", Message: "open", Severity: "error"}}
		_, err := n.at("laboe").Events.Append(n.Context(), &apiv1.AppendRequest{Log: "event", Path: "/devices/meter", Events: door})
		n.must(err)
		r.expect(n, time.Minute, "raised door")
		before := n.openAlerts("hq", laboeBefore)

		token, _ := n.moveLaboe()
		n.restart("hq")
		n.expectMoves("waiting")

		// The region's export keeps both links up.
		n.set("north", "/exports/hq:except_kinds", "simulator.group")
		n.callLinks("laboe", "join", token, "replaces=hq")
		for range 2 {
			n.expectMoves("blocked")
			n.same("the alerts with both links", n.openAlerts("hq", laboeBefore), before)
			n.same("the sum with both links", n.instant("hq", `sum(setpoint{node="laboe"})`), "95")
			n.restart("hq")
		}

		time.Sleep(time.Minute)
		n.set("north", "/exports/hq:except_kinds", "")
		for range 2 {
			n.expectMoves("[]")
			r.expect(n, time.Minute, "")
			n.same("the alerts afterwards", n.openAlerts("hq", laboeAfter), before)
			n.restart("hq")
		}
		for _, gone := range [][2]string{{"hq", laboeMeter}, {"hq", "/links/laboe"}, {"hq", "/mounts/laboe"}, {"laboe", "/links/hq"}, {"laboe", "/exports/hq"}} {
			n.same(fmt.Sprint(gone, " exists"), n.exists(gone[0], gone[1]), false)
		}

		time.Sleep(time.Minute)
		n.same("the author", n.get("laboe", "/alerts/own:author"), "pier@hq, as told by north")
		n.same("the sites in sync", fmt.Sprint(n.get("hq", "/fleet/base:in_sync")), "1")
		n.same("the tagged series", n.instant("hq", `setpoint{customer="harbour"}`), movedMeter+" laboe harbour 95")
		found, err := n.at("hq").Events.Search(n.Context(), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Path: laboeAfter, Source: "door"}})
		n.must(err)
		n.same("the events at the new path", len(found.GetEvents()), 1)
		n.set("pier@hq", movedMeter+":setpoint", "105")
		r.expect(n, time.Minute, "raised fleet 105")
	})
}

func TestCopiedHistoryFollowsASiteBelowARegion(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy", "backfill=1m")
		n.meterReads("laboe", "/devices/meter", "100", "110", "120")
		token, _ := n.moveLaboe()
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.expectMoves("[]")
		n.meterReads("laboe", "/devices/meter", "130")
		n.same("the chart", n.chart("hq", movedMeter), "100 110 120 130")

		n.Cut("laboe", "north")
		for range 2 {
			time.Sleep(time.Minute)
			n.same("the chart while the site is down", n.chart("hq", movedMeter), "100 110 120 130 not-copied")
			n.contains("the number of series", n.instant("hq", `count(max_over_time(setpoint{node="laboe"}[1h]))`)+";", "1;")
			n.contains("the chart at the old path", n.chart("hq", laboeMeter), "not_found")
			n.restart("hq")
		}

		n.Heal("laboe", "north")
		n.set("laboe", "/exports/north:paths", "/system")
		time.Sleep(3 * time.Minute)
		n.contains("the chart once it is withdrawn", n.chart("hq", movedMeter), "not_found")
	})
}

func TestSiteMoveIsCancelledAndRepeated(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		first, _ := n.moveLaboe()
		second, _ := n.moveLaboe()
		n.refusesLinks("another move", "hq", "move_site", "path="+laboeBefore, "to=/north/other")
		n.same("what is left", n.callLinks("hq", "cancel_move", "path="+laboeBefore)["left"], "")
		n.refusesLinks("invitation", "laboe", "join", first)
		n.refusesLinks("invitation", "laboe", "join", second)

		n.moveLaboe("expires=10s")
		n.expectMoves("has expired")
		token, _ := n.moveLaboe()
		n.callLinks("spare", "join", token)
		n.expectMoves("another node")
		n.retire("north", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.refusesLinks("was retired at", "hq", "move_site", "path="+laboeBefore, "to="+laboeAfter, "addresses="+linksAddress("north"))
		n.callLinks("north", "continue_site", "mount=/sites/laboe")

		token, _ = n.moveLaboe()
		n.refusesLinks("does not name one link", "laboe", "join", token, "replaces=south")
		n.refusesLinks("is copied", "laboe", "join", token, "replaces=hq", "right=administer")
		n.set("hq", "/mounts/laboe:site_tags", "ring=canary")
		n.callLinks("laboe", "join", token) // as 0.4.0 does
		n.expectMoves("would lose its tag ring")
		n.set("north", "/mounts/laboe:site_tags", "ring=canary")
		n.expectMoves("grants view instead of configure")
		n.contains("what is left", n.callLinks("hq", "cancel_move", "path="+laboeBefore)["left"], "mounted twice")
		n.same("the old link", n.get("hq", "/links/laboe:state"), "up")

		n.moveLaboe("force=true")
		n.expectMoves("[]")
		n.same("the old path exists", n.exists("hq", laboeMeter), false)
		n.same("the site keeps a link that it has not given up", n.exists("laboe", "/links/hq"), true)
	})
}

func TestSiteMoveWidensNothingUnannounced(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.refusesLinks("administer", "hq", "preview_move", "path="+laboeBefore, "to="+laboeAfter)
		n.refusesLinks("below itself", "hq", "move_site", "path=/north", "to=/north/sites/kiel/north")
		n.refusesLinks("not below a region", "hq", "move_site", "path="+laboeBefore, "to=/south/laboe")
		n.refusesLinks("mounts no site", "hq", "move_site", "path=/north/sites/kiel", "to="+laboeBefore+"/kiel")
		n.set("hq", "/users/kiel:rules", "pattern,right\n/links/**,administer\n/north/**,view")
		n.refusesLinks("needs administer", "kiel@hq", "move_site", "path="+laboeBefore, "to="+laboeAfter)

		n.set("hq", "/users/partial:rules", "pattern,right\n"+laboeMeter+",none\n/sites/**,operate\n/**,view")
		n.set("hq", "/mounts/laboe:interval", "1m")
		n.create("hq", "/sites", "folder")
		n.tag("hq", "/sites", "direct")
		n.set("laboe", "/exports/hq:paths", "/devices/**, /alerts/**")
		time.Sleep(10 * time.Second)
		n.create("pier@hq", laboeBefore+"/alerts/own", "alert", "watch=/devices/meter:setpoint", "when=value > 70", "message=own")
		_, report := n.moveLaboe("rights=true")
		n.contains("the report", report, "/users/kiel hq rules rights none view", "none view on "+movedMeter+", while both links are up",
			"north  shared", "tag customer=direct", "interval not-rewritten")

		token, _ := n.moveLaboe("rights=false")
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.same("the new export", n.get("laboe", "/exports/north:paths"), "/devices/**, /alerts/**")
		for range 2 {
			n.expectMoves("finishing " + laboeAfter + "/alerts/own still depends on the old link")
			n.same("the author", n.get("laboe", "/alerts/own:author"), "pier@hq, as told by hq")
			n.same("the site has its old link", n.exists("laboe", "/links/hq"), true)
			n.restart("hq")
		}
		n.refusesLinks("has moved", "hq", "cancel_move", "path="+laboeBefore)

		time.Sleep(time.Minute)
		n.set("hq", laboeAfter+"/alerts/own:when", "value > 70")
		n.expectMoves("[]")
		n.same("the site has its old link at the end", n.exists("laboe", "/links/hq"), false)
	})
}

func TestMountSaysThatItsLinkIsGone(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.invoke("north", "/links/kiel", "revoke")
		n.set("north", "/links/berlin:enabled", "false")
		n.remove("hq", "/links/laboe")
		for range 2 {
			time.Sleep(time.Second)
			n.same("the state", n.get("hq", "/mounts/laboe:state"), "stale")
			n.contains("the detail", fmt.Sprint(n.get("hq", "/mounts/laboe:detail")), "its link laboe was removed")
			n.restart("hq")
		}
		n.same("the mount of a revoked link is good", n.get("north", "/mounts/kiel:state") == "good", false)
		n.same("the mount of a disabled link is good", n.get("north", "/mounts/berlin:state") == "good", false)
	})
}
