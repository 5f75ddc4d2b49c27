package compat

import (
	"testing"

	"banyan/internal/testing/needs"
)

// TestChecksOfAnUpgradedNodeNotify: they do, unless a person has silenced them.
func TestChecksOfAnUpgradedNodeNotify(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	n := newNode(t, release, "site")
	n.cli("create", "/devices/server", "host")
	n.stop()
	n.start(current)
	n.await(`^true `, "get", "/checks:notify")
	if !release.has(t, "checks") {
		return
	}

	quiet := newNode(t, release, "quiet")
	quiet.cli("set", "/checks:notify", "false")
	if !release.predates040(t) {
		quiet.cli("set", "/checks:notify_new", "false")
	}
	quiet.stop()
	quiet.start(current)
	quiet.await(`^false `, "get", "/checks:notify")
	if !release.predates040(t) {
		quiet.await(`^false `, "get", "/checks/quiet-port-speed:enabled")
	}
}
