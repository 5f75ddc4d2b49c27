package compat

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// isPrevious reports whether a release is the one before this checkout, with which everything must work.
func (v version) isPrevious(t *testing.T, current version) bool {
	return current.minor(t)-v.minor(t) <= 1
}

// shownAs returns what a link shows of a release that tools/build-release has built, which has no version
// number, and whether it is then outdated.
func (v version) shownAs(t *testing.T) (shown string, outdated bool) {
	switch minor := v.minor(t); {
	case minor <= 3:
		return "0.3.0 or earlier", true
	case minor == 4:
		return "0.4.0 or earlier", true
	}
	return "0.6.0 or earlier", false
}

// addUser adds a user with rules, and a profile of that name. It returns a function that runs a command
// as that user, and returns all its output.
func (n *node) addUser(name string, rules ...string) func(command string) (string, error) {
	args := []string{"users", "add", name}
	for _, rule := range rules {
		args = append(args, "--rule", rule)
	}
	n.login(name, n.cli(args...), "--name", name)
	return func(command string) (string, error) {
		out, err := n.version.command(n.t.Context(), n.home, strings.Fields("--profile "+name+" "+command)...).CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%s as %s: %w: %s", command, name, err, out)
		}
		return string(out), err
	}
}

// TestOutdatedSiteDeliversAlertsAndServesNoConfinedUser has a site such as one of 0.3.0 directly below a
// current HQ, and then looks at it from a tier above that.
func TestOutdatedSiteDeliversAlertsAndServesNoConfinedUser(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if _, outdated := release.shownAs(t); !outdated || !release.has(t, "alerts") {
		t.Log("this is for outdated releases that have alerts")
		return
	}
	hq, site := newPair(t, current, release)
	top := newNode(t, current, "top")
	hq.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "configure")
	site.cli("create", "/devices/vault", "simulator", "poll_interval=1h", "seed=1")
	site.cli("create", "/alerts/hot", "alert", "watch=/devices/pump:setpoint", "when=value > 80", "severity=critical", "message=the pump is hot")
	site.cli("events", "append", pump, "valve sticks", "--severity", "debug") // not copied, so only the site can find it
	hq.cli("set", mountedPump+":setpoint", "90")

	for mount, n := range map[string]*node{"/sites/site": hq, "/north/sites/site": top} {
		n.await("the pump is hot", "alerts")
		n.await("upgrade site: it runs release", "alerts")
		if list := n.cli("alerts"); strings.Count(list, "it runs release") != 1 {
			t.Errorf("the site raises several alerts:\n%s", list)
		}
		n.await(`^1 +good`, "get", mount+"/devices/vault:seed")

		whole := n.addUser("whole", mount+"/**=configure")
		operator := n.addUser("operator", mount+"/**=operate")
		part := n.addUser("part", mount+"/devices/vault/**=none", mount+"/**=configure")
		poll, search := "call "+mount+pump+":poll_now", "events search --text valve"
		model := "create " + mount + "/dashboards/m model formulas=x=1"

		for _, command := range []string{poll, "set " + mount + pump + ":setpoint 95", "set " + mount + "/alerts/hot:when false", model, model + " --until 1m"} {
			if out, _ := part(command); !strings.Contains(out, "upgrade that node") {
				t.Errorf("a confined user's %s gives: %s", command, out)
			}
		}
		if out, _ := part(search); strings.Contains(out, "valve sticks") || !strings.Contains(out, "too old") {
			t.Errorf("a confined user's search gives: %s", out)
		}
		if out, err := part("alerts"); !strings.Contains(out, "the pump is hot") {
			t.Errorf("a confined user's alerts are %s, %v", out, err)
		}
		if out, err := part("get " + mount + "/devices/vault:seed"); err == nil {
			t.Errorf("a confined user reads %s", out)
		}

		if _, err := operator("set " + mount + pump + ":setpoint 90"); err != nil {
			t.Error(err)
		}
		for _, command := range []string{poll, model, "remove " + mount + "/dashboards/m"} {
			if _, err := whole(command); err != nil {
				t.Error(err)
			}
		}
		if out, err := whole(search); !strings.Contains(out, "valve sticks") {
			t.Errorf("the search of a user with all rights gives %s, %v", out, err)
		}
	}
	site.await(`^value > 80 `, "get", "/alerts/hot:when")
	site.await(`^90\b`, "get", pump+":setpoint")

	site.stop()
	site.start(current)
	hq.await(`^ +good`, "get", "/links/site:release_problem")
}
