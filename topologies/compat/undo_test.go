package compat

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestChangesAcrossAnUpgrade upgrades a site, and then a cluster member by member.
func TestChangesAcrossAnUpgrade(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if release.has(t, "undo") {
		t.Log("this is for releases that keep no changes")
		return
	}
	hq, site := newNode(t, current, "hq"), newNodeAt(t, release, "site", porttest.Reserve(t))
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/site"), "--export", "/**", "--right", "configure")
	site.cli("create", pump, "simulator", "seed=1")
	hq.await(`^1 +good`, "get", "/site"+pump+":seed")
	expect := func(at *node, gap string, listsSeed bool) {
		t.Helper()
		eventually(t, func() error {
			out, err := current.command(t.Context(), at.home, "changes").CombinedOutput()
			if err != nil || !strings.Contains(string(out), gap) || strings.Contains(string(out), "seed") != listsSeed {
				return fmt.Errorf("want the gap %q: %w\n%s", gap, err, out)
			}
			return nil
		})
	}
	expect(hq, "site runs a release that neither keeps changes", false)

	site.stop()
	site.start(current)
	expect(site, "only since its upgrade was complete", false)
	site.cli("set", pump+":seed", "2")
	hq.await(`^2 +good`, "get", "/site"+pump+":seed")
	expect(hq, "can set allow_changes of the export hq", false)
	site.cli("set", "/exports/hq:allow_changes", "true")
	hq.await("seed: 1 -> 2", "changes", "/site")

	if !release.has(t, "cluster") {
		return
	}
	cluster := newCluster(t, release)
	cluster.cli("create", pump, "simulator", "seed=1")
	for i, member := range cluster.members {
		cluster.stopMember(member)
		cluster.startMember(member, current)
		if i == 0 {
			cluster.lead(member)
			// The other members are more than one release behind.
			if _, err := current.run(cluster.home, "", "set", pump+":seed", "2"); err == nil || !strings.Contains(err.Error(), "upgrade and start all members") {
				t.Errorf("a change that the other members could not store: %v", err)
			}
			expect(cluster.node, "records no changes until", false)
		}
	}
	cluster.version = current
	expect(cluster.node, "only since its upgrade was complete", false)
	cluster.cli("set", pump+":seed", "3")
	expect(cluster.node, "seed: 1 -> 3", true)
}
