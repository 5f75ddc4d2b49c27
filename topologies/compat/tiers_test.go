package compat

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestThreeTiersUpgradeInEitherOrder upgrades one node at a time. After each, a confined user at the top
// changes the site's device, and gets its alert.
func TestThreeTiersUpgradeInEitherOrder(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	for _, order := range []string{"from the top", "from the bottom"} {
		t.Run(order, func(t *testing.T) {
			hq, region := newNodeAt(t, release, "hq", porttest.Reserve(t)), newNodeAt(t, release, "region", porttest.Reserve(t))
			site := newNode(t, release, "site")
			site.cli("create", pump, "simulator", "seed=1")
			site.cli("create", "/devices/safe", "simulator")
			site.cli("join", region.cli("invite", "site", "--as", "consumer", "--mount", "/site"), "--export", "/**", "--right", "configure")
			region.cli("join", hq.cli("invite", "region", "--as", "consumer", "--mount", "/region"), "--export", "/**", "--right", "configure")
			const farPump = "/region/site" + pump
			password := hq.cli("users", "add", "alice", "--right", "configure", "--pattern", farPump+"/**")

			nodes := []*node{hq, region, site}
			if order == "from the bottom" {
				slices.Reverse(nodes)
			}
			for i, n := range nodes {
				n.stop()
				n.start(current)
				seed := fmt.Sprint(i + 2)
				hq.login("alice", password, "--name", "alice")
				hq.await("", "set", farPump+":seed", seed, "--profile", "alice")
				site.await("^"+seed+" +good", "get", pump+":seed")
				if _, err := hq.version.run(hq.home, "", "get", "/region/site/devices/safe:seed", "--profile", "alice"); err == nil {
					t.Errorf("after step %d, alice sees another device", i+1)
				}

				hq.login("default", hq.password, "--name", "admin")
				site.cli("events", "append", pump, "leak "+seed, "--severity", "critical", "--log", "alert")
				hq.await("leak "+seed, "alerts", "--profile", "default")
			}
		})
	}
}

// number returns the version that a program prints.
func (v version) number(t *testing.T) string {
	t.Helper()
	out, err := v.run(t.TempDir(), "", "--version")
	words := strings.Fields(out)
	if err != nil || len(words) < 2 {
		t.Fatalf("%s: %v", out, err)
	}
	return words[1]
}

// named returns a copy of a release's program that calls itself by its number. It is built with its commit
// as its version, with which no other compares.
func (v version) named(t *testing.T) version {
	t.Helper()
	program, err := os.ReadFile(v.program)
	if err != nil {
		t.Fatal(err)
	}
	commit, number := v.number(t), fmt.Sprintf("0.%d.0+", v.minor(t))
	number += strings.Repeat("a", len(commit)-len(number))
	v.program = filepath.Join(t.TempDir(), "banyan")
	if err := os.WriteFile(v.program, bytes.ReplaceAll(program, []byte(commit), []byte(number)), 0o700); err != nil {
		t.Fatal(err)
	}
	return v
}

// TestHeavyLinkUpgradeRollsBack sends this version to a site of the release before, and cuts the link during
// its trial. The release must find all that either has stored. A second attempt then passes.
func TestHeavyLinkUpgradeRollsBack(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	release = release.named(t)
	hq, site := newNodeAt(t, current, "hq", porttest.Reserve(t)), newNode(t, release, "site")
	run := func(name string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Env = append(os.Environ(), "RELEASE_KEY="+hq.file("release.key"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	run(needs.Program(t, "minisign"), "-G", "-W", "-s", hq.file("release.key"), "-p", hq.file("release.pub"))
	folder, number := t.TempDir(), current.number(t)
	run(filepath.Join(current.source, "tools", "manifest"), folder, number, runtime.GOARCH+"="+current.program)

	site.stop()
	run("sh", "-c", `sed -i 's/^\( *api:\).*/\1 '"$3"'/' "$2"; printf 'upgrades:\n  trial: 20s\n  keys: %s\n' "$(tail -1 "$1")" >>"$2"`,
		"sh", hq.file("release.pub"), site.file("data/node.yaml"), porttest.Reserve(t))
	site.start(release)
	site.cli("create", pump, "simulator", "poll_interval=200ms", "seed=4711")
	site.cli("create", "/maintenance/nightly", "maintenance", "paths=/devices/none", "at=02:00", "duration=1h")
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/site"), "--export", "/**", "--right", "configure")
	hq.await(`^4711 +good`, "get", "/site"+pump+":seed")

	hq.cli("fleet", "upgrade", folder)
	hq.await(`^\Q`+number+`\E +good`, "get", "/site/system:version")
	hq.cli("set", "/links/site:enabled", "false")
	site.await("", "create", "/maintenance/on-trial", "maintenance", "paths=/devices/none", "at=03:00", "duration=1h")
	site.cli("events", "append", pump, "on trial", "--severity", "error")
	sample := (&cluster{node: site}).nextSample()

	site.await(`^0\.\d+\.0\+a+ +good`, "get", "/system:version")
	site.await("on trial", "events")
	site.await(`\Q`+sample+`\E`, "history", pump+":polls", "--json")
	site.await(`^03:00 `, "get", "/maintenance/on-trial:at")
	site.cli("audit", "verify")
	if settings := site.cli("export", "/maintenance/nightly"); strings.Contains(settings, "timezone") {
		t.Errorf("the trial has migrated settings:\n%s", settings)
	}

	hq.cli("set", "/links/site:enabled", "true")
	hq.await("rolled-back", "fleet", "upgrade")
	hq.cli("fleet", "upgrade", folder)
	hq.await(`site .*upgraded`, "fleet", "upgrade")
	site.await(`(?s)from: .*timezone: UTC`, "export", "/maintenance/nightly")
}
