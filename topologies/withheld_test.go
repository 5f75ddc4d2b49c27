package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// expectReadable checks at both consumers whether charts and queries have the past of some devices.
func (n *alertNetwork) expectReadable(want bool, devices ...string) {
	n.Helper()
	for node, mount := range map[string]string{"north": "/berlin", "hq": "/north/berlin"} {
		for _, name := range devices {
			path := mount + "/devices/" + name
			page, _ := n.at(node).History.History(n.Context(), &apiv1.HistoryRequest{Address: path + ":setpoint", From: "2026-01-02T00:00:00Z"})
			charted := strings.Contains(fmt.Sprint(page.GetSamples()), "good")
			queried := strings.Contains(n.instant(node, `count_over_time(setpoint{path="`+path+`"}[1d])`), path)
			if charted != want || queried != want {
				n.Errorf("%s at %s: in a chart %v, in a query %v, want %v", name, node, charted, queried, want)
			}
		}
	}
}

func (n *alertNetwork) exportFromBerlin(paths string) {
	n.Helper()
	n.set("berlin", "/exports/north:paths", paths)
	time.Sleep(time.Minute)
}

// retireBerlin leaves the consumers with nothing but their copies.
func (n *alertNetwork) retireBerlin() string {
	n.Helper()
	done, err := n.sites("north").Retire(n.Context(), &apiv1.RetireRequest{Path: "/berlin"})
	n.must(err)
	time.Sleep(time.Minute)
	return done.String()
}

func TestMistypedExportLosesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "former"}, func(n *alertNetwork) {
		n.create("hq", "/reports/monthly", "availability-report")
		n.invoke("hq", "/reports/monthly", "store")
		n.emit("event", "/devices/former", "former", "open")
		time.Sleep(10 * time.Second)
		n.must(n.at("berlin").remove(n.Context(), model.MustPath("/devices/former")))
		time.Sleep(30 * time.Second)
		readers := func() string {
			return fmt.Sprint(n.hasRun("hq", "monthly"), n.hasRun("confined@hq", "monthly"), n.hasRun("viewer@hq", "monthly"), n.hasEvent("former"))
		}
		n.same("the run's readers and the event", readers(), "true true true true")

		n.exportFromBerlin("/device/**")
		n.expectReadable(false, "pump", "former")
		n.same("while it is withdrawn", readers(), "true false false false")
		n.restart("hq")
		n.same("directly after a restart", readers(), "true false false false")

		n.exportFromBerlin("/devices/**")
		n.same("once it is corrected", readers(), "true true true true")
		n.retireBerlin()
		n.expectReadable(true, "pump", "former")
	})
}

func TestHeavyWithheldStaysHiddenWithoutItsMount(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "vault"}, func(n *alertNetwork) {
		n.exportFromBerlin("/devices,/devices/pump/**")
		n.contains("the retirement", n.retireBerlin(), "that the site has withdrawn")
		n.expectReadable(false, "vault")
		n.expectReadable(true, "pump")

		// The region's own mistake neither releases the one, nor keeps the other hidden.
		n.set("north", "/exports/hq:paths", "/system")
		time.Sleep(time.Minute)
		n.contains("the chart", n.chart("hq", "/north/berlin/devices/pump"), "not_found")
		n.set("north", "/exports/hq:paths", "/**")
		time.Sleep(time.Minute)
		n.restart("north")
		n.restart("hq")
		time.Sleep(time.Minute)
		n.expectReadable(false, "vault")
		n.expectReadable(true, "pump")

		n.retire("hq", &apiv1.RetireRequest{Path: "/north"})
		time.Sleep(time.Minute)
		n.contains("the chart without a mount", n.chart("hq", "/north/berlin/devices/vault"), "not_found")
		n.expectStored(true, "history.*", "vault")
	})
}

func TestHeavyPurgeTakesOnlyWhatWasWithdrawnThen(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "vault", "cellar"}, func(n *alertNetwork) {
		n.exportFromBerlin("/devices,/devices/pump/**,/devices/cellar/**")
		n.purge("north", "hq") // the region has withdrawn nothing
		n.invoke("berlin", "/links/north", "purge")
		time.Sleep(time.Minute)
		n.expectStored(true, "history.*", "vault")

		// The consumers hear of the purge only together with a later mistake.
		n.Cut("berlin", "north")
		n.purge("berlin", "north")
		n.set("berlin", "/exports/north:paths", "/devices,/devices/pump/**")
		n.restart("berlin")
		n.Heal("berlin", "north")
		time.Sleep(time.Minute)
		n.expectStored(false, "history.*", "vault")
		n.expectStored(true, "history.*", "cellar")

		// The site's purge passes a region that has withdrawn the same.
		n.set("north", "/exports/hq:paths", "/berlin/devices,/berlin/devices/pump/**")
		n.expectErased("cellar")
		n.expectReadable(true, "pump")

		c := n.at("north")
		_, err := c.Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/links/berlin", Function: "purge"})
		n.contains("the refusal at a consumer", fmt.Sprint(err), "only the provider")
	})
}

func TestHeavyPurgeIsNotCancelledOnItsWay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "vault"}, func(n *alertNetwork) {
		n.exportFromBerlin("/devices,/devices/pump/**")
		berlin := n.at("berlin").Tree
		_, err := berlin.Call(n.Context(), &apiv1.CallRequest{Path: "/links/north", Function: "purge", Texts: map[string]string{"confirm": "true"}})
		n.must(err)

		_, err = berlin.Set(n.Context(), &apiv1.SetRequest{Address: "/exports/north:paths", Text: "/devices/**"})
		n.contains("widening the export", fmt.Sprint(err), "could cancel it")
		_, err = berlin.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/links/north"})
		n.contains("removing the link", fmt.Sprint(err), "could cancel it")
		n.exportFromBerlin("/devices/pump/**") // narrowing is never refused

		n.expectStored(false, "history.*", "vault")
		n.exportFromBerlin("/devices/**")
	})
}

func TestHeavyReturnedCopyFollowsItsOwnersDeletions(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "meter"}, func(n *alertNetwork) {
		n.meterReads("berlin", "/devices/meter", "100")
		wrongFrom := time.Now()
		n.meterReads("berlin", "/devices/meter", "666")
		n.invoke("berlin", "/devices/meter", "poll_now") // a wrong reading in the range's last fraction of a second
		time.Sleep(2 * time.Millisecond)
		wrongUntil := time.Now()
		n.meterReads("berlin", "/devices/meter", "110")

		n.exportFromBerlin("/devices,/devices/pump/**")
		_, err := n.at("berlin").History.DeleteHistory(n.Context(), &apiv1.DeleteHistoryRequest{
			Address: "/devices/meter:setpoint", From: wrongFrom.Format(time.RFC3339Nano), Until: wrongUntil.Format(time.RFC3339Nano),
		})
		n.must(err)
		n.meterReads("berlin", "/devices/meter", "120")
		n.exportFromBerlin("/devices/**")

		n.must(n.Kill("berlin"))
		n.contains("the retirement of a site that is down", n.retireBerlin(), "berlin does not answer the history copy")
		n.same("the copy at HQ", n.chart("hq", "/north/berlin/devices/meter"), "100 deleted 110 120 not-recorded")
	})
}

func TestHeavyReportFollowsItsSourcesThroughMoves(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "vault"}, func(n *alertNetwork) {
		n.create("hq", "/reports/monthly", "availability-report")
		n.invoke("hq", "/reports/monthly", "store")
		n.move("hq", "/north", "/regions/north", false)
		n.move("north", "/berlin", "/sites/berlin", false)
		n.move("berlin", "/devices/vault", "/devices/safe", false)
		time.Sleep(time.Minute)
		n.restart("hq")
		time.Sleep(time.Minute)
		n.same("after the moves", n.hasRun("viewer@hq", "monthly"), true)

		n.exportFromBerlin("/devices,/devices/pump/**")
		n.restart("hq")
		time.Sleep(time.Minute)
		n.same("while a source is withdrawn", n.hasRun("viewer@hq", "monthly"), false)
		n.exportFromBerlin("/devices/**")
		n.same("once it is back", n.hasRun("viewer@hq", "monthly"), true)
	})
}

func TestNarrowingIsAnnounced(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, withdrawalTiers, func(n *alertNetwork) {
		for _, name := range []string{"pump", "vault"} {
			n.create("berlin", "/devices/"+name, "simulator", "points=0", "poll_interval=1h")
		}
		warnings := func(edit *apiv1.Edit) string {
			done, err := n.at("berlin").Tree.Apply(n.Context(), &apiv1.ApplyRequest{DryRun: true, Edits: []*apiv1.Edit{edit}})
			n.must(err)
			return strings.Join(done.GetWarnings(), "\n")
		}
		change := func(path, name, text string) string {
			return warnings(&apiv1.Edit{Path: path, Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: map[string]string{name: text}}}})
		}

		n.contains("narrowing", change("/exports/north", "paths", "/devices,/devices/pump/**"), "north and the nodes above it will lose 1 context (/devices/vault)", "Both return when it is exported again")
		n.contains("hiding", change("/exports/north", "hide", "setpoint"), "2 variables (such as setpoint)")
		n.contains("revoking", change("/links/north", "revoked", "true"), "3 contexts")
		n.contains("removing", warnings(&apiv1.Edit{Path: "/exports/north", Operation: &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{}}}), "3 contexts")
		n.same("widening", change("/exports/north", "paths", "/**"), "")
		n.same("another right", change("/exports/north", "right", "operate"), "")

		n.set("berlin", "/exports/north:related", "true")
		n.contains("hiding, with alerts", change("/exports/north", "hide", "setpoint"), "north will no longer get the alerts")

		n.set("berlin", "/exports/north:paths", "/devices/pump/**,/devices/former/**,/typo/**")
		n.contains("dropping a removed device", change("/exports/north", "paths", "/devices/pump/**"), "the past of removed devices")
		n.same("correcting a typo", change("/exports/north", "paths", "/devices/**"), "")
	})
}
