package compat

import (
	"testing"

	"banyan/internal/testing/needs"
)

// TestMixedLinks links a released node with a current one, in both roles. The provider dials, so
// each version also dials once and listens once.
func TestMixedLinks(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	for name, roles := range map[string][2]version{
		"released consumer": {release, current},
		"released provider": {current, release},
	} {
		t.Run(name, func(t *testing.T) {
			hq, site := newPair(t, roles[0], roles[1])
			hq.await(`(?m)^site .* up `, "links")
			site.await(`(?m)^hq .* up `, "links")

			shown, outdated := release.shownAs(t)
			newer, link := hq, "/links/site"
			if site.version.isCurrent() {
				newer, link = site, "/links/hq"
			}
			newer.await(shown, "links")
			newer.await(map[bool]string{true: `^it runs release`, false: `^ +good`}[outdated], "get", link+":release_problem")
			if outdated {
				newer.await(`upgrade \w+: it runs release `+shown, "alerts")
			}

			hq.cli("set", mountedPump+":step", "2.5")
			site.await(`^2\.5 +good`, "get", pump+":step")
			hq.cli("call", mountedPump+":poll_now")
			hq.cli("set", mountedPump+":setpoint", "42")
			hq.await(`^42\b.* good`, "get", mountedPump+":setpoint")
			hq.cli("create", "/sites/site/devices/gate", "simulator", "poll_interval=1h", "seed=7")
			site.await(`^7 +good`, "get", "/devices/gate:seed")

			// Debug events are not replicated, so only the provider can answer these.
			site.cli("events", "append", pump, "valve sticks", "--severity", "debug", "--source", "valve-7")
			hq.await("valve sticks", "events", "search", "--text", "valve")
			hq.await(`"total":1\b`, "events", "count", "--source", "valve-7", "--json")

			site.cli("events", "append", pump, "deny 192.168.1.10", "--severity", "debug", "--source", "fw1")
			site.cli("events", "append", pump, "deny 192.168.10.1", "--severity", "debug", "--source", "fw2")
			if release.isPrevious(t, current) {
				hq.await(`"total":1\b`, "events", "count", "--text", "192.168.1.10", "--json")
				hq.await(`"total":1\b`, "events", "count", "--text", "deny fw2", "--anywhere", "--json")
				hq.await(`^[^\n]*deny 192\.168\.10\.1[^\n]*\n?$`, "events", "search", "--text", "fw2", "--anywhere", "--format", "jsonl")
				hq.await(`^[^\n]*deny 192\.168\.1\.10[^\n]*\n?$`, "events", "search", "--text", "192.168.1.10", "--format", "jsonl")
			}

			site.stop()
			hq.await(`^4711 .*stale`, "get", mountedPump+":seed")
			site.start(site.version)
			hq.await(`^4711 +good`, "get", mountedPump+":seed")
		})
	}
}
