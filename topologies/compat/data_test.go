package compat

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// storedViews are commands that print what a node has stored, as one JSON object a line.
var storedViews = [][]string{
	{"events", "--limit", "0"},
	{"events", "--limit", "0", "--log", "alert"},
	{"events", "--text", "bearing"},
	{"events", "count", "--by", "severity", "--source", "press-4"},
	{"audit", "--limit", "1000"},
}

// snapshot is what a node showed before it was stopped or backed up.
type snapshot struct {
	views    []string
	settings string
}

// TestStoredData has the release write two linked nodes and a backup. This checkout must open them
// and show the same settings, events and audit log, accept the same credentials, and link again.
func TestStoredData(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	hq, site := newPair(t, release, release)
	password := site.cli("users", "add", "alice", "--right", "operate", "--pattern", "/devices/**")
	token := site.cli("tokens", "add", "dashboard", "--of", "alice", "--scope", "/devices/** view")
	site.cli("create", "/rules/guesses", "rule", `when=message.contains("Failed password")`, "by=source", "count=3", "window=1h")
	site.cli("create", "/rules/web", "processor", `when=fields.app_name == "web"`, "parse=logfmt")
	site.cli("create", "/searches/night", "search", "severity=warning", "since=12h")
	site.cli("set", "/links/hq:proxy_password", "a stored secret")
	hq.cli("call", mountedPump+":poll_now", "--until", "1h")
	atHQ, atSite := takeSnapshot(hq), takeSnapshot(site)
	site.cli("backup", "--events", "--out", "site.banyan")
	site.stop()
	hq.stop()

	checkSite := func(n *node) {
		n.t.Helper()
		atSite.requireAt(n, release, current)
		n.login("alice", password, "--name", "alice")
		n.login("dashboard", token, "--token")
		n.await(`^4711 +good`, "get", pump+":seed", "--profile", "alice")
		n.await(`^4711 +good`, "get", pump+":seed", "--profile", "dashboard")
	}

	// The provider is still down, so hq can only have these from its own disk.
	hq.start(current)
	atHQ.requireAt(hq, release, current)
	hq.await(`^4711 .*stale`, "get", mountedPump+":seed")
	hq.await("poll_now", "requests", "--all")

	site.start(current)
	checkSite(site)
	site.cli("set", "/links/hq:addresses", hq.links) // each start takes a new port
	site.cli("set", pump+":step", "3")
	site.cli("events", "append", pump, "after the upgrade", "--severity", "error")
	hq.await(`^3 +good`, "get", mountedPump+":step")
	hq.await("after the upgrade", "events")
	site.stop()
	hq.stop()

	restored := &node{t: t, home: t.TempDir(), password: site.password, version: current}
	restored.cli("backup", "verify", site.file("site.banyan"), "--key-file", site.file("key"))
	restored.cli("restore", site.file("site.banyan"), "--credentials", "keep", "--dir", "data", "--key-file", site.file("key"), "--api", anyPort, "--links", anyPort)
	restored.start(current)
	checkSite(restored)

	// The release's segments, compacted, and a backup that has nothing else.
	restored.cli("call", "/events:compact")
	restored.cli("call", "/events/alerts:compact")
	restored.await(`^[1-9]`, "get", "/events:compacted")
	checkSite(restored)
	restored.cli("backup", "--events", "--out", "compacted.banyan")
	restored.stop()
	again := &node{t: t, home: t.TempDir(), password: site.password, version: current}
	again.cli("restore", restored.file("compacted.banyan"), "--credentials", "keep", "--dir", "data", "--key-file", site.file("key"), "--api", anyPort, "--links", anyPort)
	again.start(current)
	checkSite(again)
}

func takeSnapshot(n *node) snapshot {
	n.t.Helper()
	s := snapshot{settings: n.cli("export")}
	for _, view := range storedViews {
		out := n.cli(append(slices.Clone(view), "--json")...)
		if out == "" {
			n.t.Fatalf("banyan %s prints nothing, so there is nothing to compare", strings.Join(view, " "))
		}
		s.views = append(s.views, out)
	}
	return s
}

// requireAt fails unless n shows everything in the snapshot, to the CLI of each of the clients.
func (s snapshot) requireAt(n *node, clients ...version) {
	n.t.Helper()
	n.cli("audit", "verify")
	for _, client := range clients {
		for i, view := range storedViews {
			out, err := client.run(n.home, "", append(slices.Clone(view), "--json")...)
			if err != nil {
				n.t.Fatal(err)
			}
			now := decodeLines(n.t, out)
			for _, want := range decodeLines(n.t, s.views[i]) {
				if !slices.ContainsFunc(now, func(got any) bool { return contains(got, want) }) {
					n.t.Fatalf("banyan %s (%s) no longer shows %v:\n%s", strings.Join(view, " "), client.name, want, out)
				}
			}
		}
	}

	// The exported settings differ from the node's only if something was lost or changed.
	if out, err := n.version.run(n.home, s.settings+"\n", "diff", "-"); err != nil {
		n.t.Fatalf("the settings differ: %v\n%s", err, out)
	}
}

func decodeLines(t *testing.T, text string) (values []any) {
	t.Helper()
	for line := range strings.Lines(text) {
		var value any
		if err := json.Unmarshal([]byte(line), &value); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		values = append(values, value)
	}
	return values
}

// contains reports whether the JSON value got equals want, apart from fields that were added and
// lists that were empty, such as that of unreachable nodes.
func contains(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, value := range want {
			ok = ok && contains(object[name], value)
		}
		return ok
	case []any:
		list, ok := got.([]any)
		return ok && (len(want) == 0 || slices.EqualFunc(list, want, contains))
	default:
		return got == want
	}
}
