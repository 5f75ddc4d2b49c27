package topologies

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

const withdrawalTiers = `
network: withdrawal
nodes:
  hq: {}
  north: {}
  berlin: {}
links:
  - {provider: north, consumer: hq, mount: /north}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/devices/**"]}, mount: /berlin}
users:
  hq:
    viewer: [{pattern: "/**", right: view}]
    confined: [{pattern: "/users/**", right: none}, {pattern: "/**", right: administer}]
`

// withCopies runs f once two tiers have copied the history of some devices into their blocks.
func withCopies(t *testing.T, devices []string, f func(n *alertNetwork)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		n := &alertNetwork{t, simulate(t, withdrawalTiers), map[string]*Client{}}
		defer func() {
			for _, c := range n.clients {
				c.Close()
			}
			n.must(n.Close())
		}()
		for _, name := range devices {
			n.create("berlin", "/devices/"+name, "simulator", "points=0", "poll_interval=20s")
		}
		for _, node := range []string{"north", "hq"} {
			n.create(node, "/history/sites", "history-copy", "every=10s")
		}
		time.Sleep(40 * time.Second)
		for _, node := range []string{"north", "hq"} {
			n.set(node, "/history/sites:retention", "365d") // new settings cause a compaction
		}
		time.Sleep(20 * time.Second)
		f(n)
	})
}

// hasWord reports whether one of the files that match a pattern contains a word.
func hasWord(t *testing.T, pattern, word string) bool {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(files, func(file string) bool {
		data, _ := os.ReadFile(file) // a log goes when its idle file is closed
		return bytes.Contains(data, []byte(word))
	})
}

// expectStored looks for words in the files of both consumers.
func (n *alertNetwork) expectStored(want bool, pattern string, words ...string) {
	n.Helper()
	for _, node := range []string{"north", "hq"} {
		for _, word := range words {
			if got := hasWord(n.T, filepath.Join(n.dir(node), pattern), word); got != want {
				n.Errorf("%s of %s has %q: %v, want %v", pattern, node, word, got, want)
			}
		}
	}
}

// purge confirms a purge of a link, and waits until it has reached every tier.
func (n *alertNetwork) purge(provider, link string) {
	n.Helper()
	c := n.at(provider)
	_, err := callAPI(n.Context(), c, c.Tree.Call, &apiv1.CallRequest{Path: "/links/" + link, Function: "purge", Texts: map[string]string{"confirm": "true"}})
	n.must(err)
	time.Sleep(time.Minute)
}

// expectErased checks that the copies of something withdrawn stay until berlin purges them.
func (n *alertNetwork) expectErased(words ...string) {
	n.Helper()
	time.Sleep(time.Minute)
	n.expectStored(true, "history.*", words...)
	n.purge("berlin", "north")
	n.expectStored(false, "history.*", words...)
	n.expectStored(false, "mirrors/*", words...)
}

func (n *alertNetwork) invoke(place, path, function string) *apiv1.CallResponse {
	n.Helper()
	c := n.at(place)
	answer, err := callAPI(n.Context(), c, c.Tree.Call, &apiv1.CallRequest{Path: path, Function: function})
	n.must(err)
	return answer
}

func (n *alertNetwork) hasRun(place, report string) bool {
	n.Helper()
	return strings.Contains(n.invoke(place, "/reports/"+report, "stored").String(), "20260102T")
}

func (n *alertNetwork) hasEvent(source string) bool {
	n.Helper()
	c := n.at("hq")
	found, err := callAPI(n.Context(), c, c.Events.Search, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Source: source}})
	n.must(err)
	return len(found.GetEvents()) > 0
}

func TestHeavyPurgedLeavesEveryStore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "vault", "cellar", "former-safe", "former-fan"}, func(n *alertNetwork) {
		for _, name := range []string{"pump", "vault"} {
			n.create("hq", "/reports/"+name, "availability-report", "paths=/north/berlin/devices/"+name)
			n.invoke("hq", "/reports/"+name, "store")
		}
		hasRun := func(name string) bool { return n.hasRun("viewer@hq", name) }
		hasEvent := n.hasEvent
		for _, name := range []string{"vault", "former-fan"} {
			n.emit("event", "/devices/"+name, name, "open")
		}
		time.Sleep(10 * time.Second)
		for _, name := range []string{"former-safe", "former-fan"} {
			n.must(n.at("berlin").remove(n.Context(), model.MustPath("/devices/"+name)))
		}
		time.Sleep(30 * time.Second)
		n.expectStored(true, "history.*", "former-safe", "vault", "cellar", "pump:setpoint")
		n.expectStored(true, "mirrors/*", "former-safe")

		// This changes no context that still exists.
		n.set("berlin", "/exports/north:paths", "/devices,/devices/pump/**,/devices/former-fan/**,/devices/cellar/**,/devices/vault/**")
		n.expectErased("former-safe")
		if !hasRun("vault") || !hasEvent("vault") {
			n.Errorf("before the withdrawal: a run %v, an event %v", hasRun("vault"), hasEvent("vault"))
		}

		n.set("berlin", "/exports/north:paths", "/devices,/devices/pump/**,/devices/former-fan/**,/devices/cellar/**")
		n.expectErased("vault")

		n.Cut("north", "hq")
		n.set("berlin", "/exports/north:paths", "/devices,/devices/pump/**,/devices/former-fan/**")
		time.Sleep(time.Second)
		for _, node := range []string{"berlin", "north", "hq"} {
			n.restart(node)
		}
		time.Sleep(time.Minute)
		n.Heal("north", "hq")
		n.expectErased("cellar")
		if hasRun("vault") || hasEvent("vault") || !hasRun("pump") || !hasEvent("former-fan") {
			n.Errorf("withdrawn: a run %v, an event %v; exported: a run %v, an event %v", hasRun("vault"), hasEvent("vault"), hasRun("pump"), hasEvent("former-fan"))
		}
		n.same("the administrator has the run after the purge", n.hasRun("hq", "vault"), true)

		n.set("berlin", "/exports/north:hide", "setpoint")
		n.expectErased(":setpoint")
		n.expectStored(true, "history.*", "pump:all_bool", "former-fan:all_bool")
		n.expectStored(true, "mirrors/*", "former-fan")

		n.set("berlin", "/exports/north:links", "")
		n.expectErased("devices/pump", "former-fan")
	})
}

func TestHeavyRevokedLinkIsPurgedAfterARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"vault"}, func(n *alertNetwork) {
		n.expectStored(true, "history.*", "vault")
		n.must(n.Kill("hq"))
		n.invoke("berlin", "/links/north", "revoke")
		time.Sleep(time.Second)
		n.must(n.Kill("berlin"))
		n.restart("north")
		n.restart("hq")
		time.Sleep(time.Minute)
		n.expectReadable(false, "vault")
		n.restart("berlin")
		n.expectErased("vault")
	})
}

func TestHeavyCopiesOutliveAllButAWithdrawal(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	withCopies(t, []string{"pump", "fan", "vault"}, func(n *alertNetwork) {
		expectKept := func() {
			n.Helper()
			time.Sleep(time.Minute)
			n.expectStored(true, "history.*", "pump:setpoint", "fan:setpoint")
		}

		// A comparison finds the removal together with a withdrawal.
		n.Cut("berlin", "north")
		time.Sleep(30 * time.Second)
		n.must(n.at("berlin").remove(n.Context(), model.MustPath("/devices/fan")))
		n.set("berlin", "/exports/north:paths", "/devices/pump/**,/devices/fan/**")
		n.Heal("berlin", "north")
		n.expectErased("vault")
		expectKept()

		n.set("north", "/mounts/berlin:export", "mistyped")
		expectKept()
		n.set("north", "/mounts/berlin:export", "")
		expectKept()

		n.must(n.Kill("berlin"))
		n.must(n.Kill("north"))
		files, _ := filepath.Glob(filepath.Join(n.dir("north"), "mirrors/*"))
		for _, file := range files {
			n.must(os.Remove(file))
		}
		n.restart("north")
		expectKept()

		n.restart("berlin")
		expectKept()
		n.invoke("north", "/links/berlin", "revoke")
		expectKept()
		n.must(n.at("north").remove(n.Context(), model.MustPath("/mounts/berlin")))
		expectKept()
	})
}
