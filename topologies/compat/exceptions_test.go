package compat

import (
	"maps"
	"slices"
	"testing"
)

// effects is what a script's senders and faults have led to: pages, task runs and query results, by name.
type effects map[string]string

// The only reasons for which the same script may have other effects than under its release.
const (
	correctedResult = "a corrected result"
	securityFix     = "a security fix"
	disputedDefault = "a default on which two releases disagree" // an upgraded node keeps its own
)

// exception is an effect that differs from that of some releases.
type exception struct {
	from, to     int // the minor versions of the first and the last such release
	reason, what string
	now          effects
}

// exceptions is complete. A change that needs another row breaks a promise.
var exceptions = []exception{
	{5, 5, correctedResult, "a failed daily check pages", effects{"pages for backup": "1", "pages for export": "1"}},
	{5, 5, correctedResult, "a pattern finds a name without its unit", effects{patternQuery: "99"}},

	{3, 3, securityFix, "a new route stops when its author is removed", effects{"old boiler": "0", "old door": "0"}},

	{2, 2, disputedDefault, "prometheus_names", effects{upQuery: "1"}},
	{3, 3, disputedDefault, "same_time", effects{"weights": "[5]"}},
	{3, 3, disputedDefault, "padded numbers are identifiers", effects{"counts": "[12 13]"}},
	{3, 3, disputedDefault, "gather", effects{"chat boiler": "5"}},
	{1, 4, disputedDefault, "shipper_formats", effects{"log lines": `["one\ntwo"]`}},
	{2, 4, disputedDefault, "standard_names", effects{"pushed names": "[mail_lag_seconds orders_lag_seconds]"}},
	{2, 4, disputedDefault, "node_exporter gets its profile", effects{"pages for archive": "1", "task runs for archive": "1"}},
}

// requireOnFresh fails unless a fresh node of this checkout has the effects that a release had.
func (released effects) requireOnFresh(t *testing.T, release version, got effects) {
	t.Helper()
	released.except(release.minor(t), correctedResult, securityFix, disputedDefault).require(t, "a fresh node", got)
}

// requireOnUpgraded is the same for the release's own node after its upgrade.
func (released effects) requireOnUpgraded(t *testing.T, release version, got effects) {
	t.Helper()
	released.except(release.minor(t), correctedResult).require(t, "the upgraded node", got)
}

func (released effects) except(minor int, reasons ...string) effects {
	want := maps.Clone(released)
	for _, e := range exceptions {
		applies := e.from <= minor && minor <= e.to && slices.Contains(reasons, e.reason)
		for name, value := range e.now {
			if _, observed := want[name]; observed && applies {
				want[name] = value
			}
		}
	}
	return want
}

func (released effects) require(t *testing.T, where string, got effects) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(released)) {
		if got[name] != released[name] {
			t.Errorf("%s: %s has %q, want %q", name, where, got[name], released[name])
		}
	}
}
