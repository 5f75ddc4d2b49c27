package compat

import (
	"testing"

	"banyan/internal/needs"
)

// TestNewChecksOfAnUpgradedNode: a node with devices has to allow them, once. A new node does not.
func TestNewChecksOfAnUpgradedNode(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	n := newNode(t, release, "site")
	n.cli("create", "/devices/server", "host")
	n.stop()
	n.start(current)
	if !release.has(t, "checks") {
		n.await(`^false `, "get", "/checks:notify")
		n.await(`^true `, "get", "/checks:notify_new") // one switch is enough
		return
	}

	n.await(`^true `, "get", "/checks:notify")
	if !release.predates040(t) {
		n.await(`^true `, "get", "/checks:notify_new") // it has had these checks
		return
	}
	n.await(`^false `, "get", "/checks:notify_new")
	n.await(`banyan set /checks:notify_new true`, "doctor")
	n.cli("set", "/checks:notify_new", "true")
	n.cli("checks", "set", "/devices", "systemd-unit", "warning=1", "critical=2")
	n.stop()
	n.start(current)
	n.await(`^true `, "get", "/checks:notify_new")

	fresh := newNode(t, current, "fresh")
	fresh.cli("create", "/devices/server", "host")
	fresh.stop()
	fresh.start(current)
	fresh.await(`^true `, "get", "/checks:notify_new")
}
