package compat

import (
	"testing"

	"banyan/internal/testing/needs"
)

// TestMovesAndPositions puts a released node between two current ones.
func TestMovesAndPositions(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	relay, site := newPair(t, release, current)
	top := newNode(t, current, "top")
	relay.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "configure")
	const far = "/north" + mountedPump
	top.await(`^4711 +good`, "get", far+":seed")

	top.cli("move", far, far+"-2")
	top.cli("move", far+"-2", far)
	top.cli("position", far, "--set", "1,2")

	// It follows what is done at the owner, and relays the position.
	site.cli("position", pump, "--set", "52.52,13.405")
	top.await(`^52\.52,13\.405 `, "position", far)
	site.cli("move", pump, "/devices/hall/pump")
	relay.await(`^\d+ +good`, "get", "/sites/site/devices/hall/pump:updates")
	relay.await("bearing at 96 °C", "events", "--path", "/sites/site/devices/hall")
	top.await(`^52\.52,13\.405 `, "position", "/north/sites/site/devices/hall/pump")
	if _, err := release.run(relay.home, "", "get", mountedPump); err == nil {
		t.Error("the released node still has the old path")
	}
}
