package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/release"
	"banyan/internal/release/releasetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
)

// siteThatRollsBack trusts a key, and fails every trial at once.
func siteThatRollsBack(t *testing.T, name, key string) *linkedNode {
	n := makeNode(t, name)
	n.stop()
	n.Node = n.openedAt(name, porttest.Reserve(t))
	n.upgrades.Version, n.upgrades.Keys = "1.0.0", key
	n.upgrades.Host = &release.Host{Restart: func() {
		folder := release.FolderIn(n.dir)
		state, _ := folder.Load()
		if err := folder.Save(release.State{Failed: &release.Failure{Rollout: state.Trial.Rollout, Cause: "it exited"}}); err != nil {
			t.Error(err)
		}
	}}
	n.run(name)
	return n
}

func TestHeavyFleetFailedUpgradeNamesItsSite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r, hq := releasetest.New("1.1.0"), makeNode(t, "hq")
	linkUp(siteThatRollsBack(t, "berlin", r.Key), hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))

	hq.call("/system", "receive_release", textArgument("sha256", r.Digest.SHA256),
		model.Argument{Name: "size", Value: model.Int64(r.Digest.Size)}, model.Argument{Name: "chunk", Value: model.Bytes(r.File)})
	hq.call("/system", "upgrade_fleet", textArgument("manifest", r.Manifest), textArgument("signature", r.Signature))
	a := hq.alertOf(builtin.UpgradeFailed, "the alert", func(a *alerts.Alert) bool { return a.Active })
	if !strings.HasPrefix(a.Message, "the upgrade at /sites/berlin has failed: ") || !strings.Contains(a.Message, "it exited") {
		t.Errorf("the message is %q", a.Message)
	}
	if problem := hq.read("/system:upgrade_problem"); strings.Contains(problem, "berlin") {
		t.Errorf("every reader of /system sees %q", problem)
	}

	ownAlerts := access.Rule{Pattern: model.MustPattern("/system"), Right: model.RightView, Related: true}
	for name, c := range map[string]struct {
		rules []access.Rule
		sees  bool
	}{
		"berlin": {[]access.Rule{ownAlerts, rule("/sites/berlin/**", model.RightView)}, true},
		"oslo":   {[]access.Rule{ownAlerts, rule("/sites/oslo/**", model.RightView)}, false},
		"denied": {[]access.Rule{rule("/sites/berlin/**", model.RightNone), rule("/**", model.RightView)}, false},
	} {
		who := hq.confinedUser(name, c.rules...)
		if sees := alerts.Visible(hq.router.Decider(), who, a); sees != c.sees {
			t.Errorf("the user %s sees it: %t", name, sees)
		}
	}

	// The site is stored with the roll-out, for an alert that is raised after a restart.
	hq.restartAt("hq", porttest.Reserve(t))
	hq.waits("/system:upgrade_problem", func(text string) bool { return strings.Contains(text, "it exited") && strings.HasSuffix(text, " good") })
	if system, _ := hq.upgrades.FailedSite(); system.String() != "/sites/berlin/system" {
		t.Errorf("after a restart, the site is %s", system)
	}

	hq.call("/system", "stop_upgrade")
	hq.waits("/system:upgrade_problem", func(text string) bool { return !strings.Contains(text, "it exited") })
	if system, found := hq.upgrades.FailedSite(); found {
		t.Errorf("a later problem would name %s", system)
	}
}
