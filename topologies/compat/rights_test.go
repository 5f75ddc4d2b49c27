package compat

import (
	"os"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// TestConfinedUsersGainNothingFromARelease has a released node as the owner, and as the relay.
func TestConfinedUsersGainNothingFromARelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.has(t, "alerts") {
		return // it has no definitions
	}
	for name, roles := range map[string][2]version{"relay": {release, current}, "owner": {current, release}} {
		t.Run(name, func(t *testing.T) {
			const far = "/north/sites/site"
			relay, site := newPair(t, roles[0], roles[1])
			top := newNode(t, current, "top")
			relay.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "configure")
			top.await(`^4711 +good`, "get", far+pump+":seed")
			whole := top.addUser("whole", far+"/**=configure")
			part := top.addUser("part", far+"/devices/vault/**=none", far+"/**=configure")
			const definition = " alert watch=/devices/*:setpoint when=value>80"

			top.cli(strings.Fields("create " + far + "/alerts/hot" + definition)...)
			top.cli(strings.Fields("create " + far + "/alerts/old" + definition)...)
			_, outdated := release.shownAs(t)
			if !outdated || name == "owner" { // at an outdated relay, this user's rights are restricted too
				eventually(t, func() error {
					_, err := whole("create " + far + "/alerts/whole" + definition)
					return err
				})
			}
			for _, command := range []string{
				"set " + far + pump + ":setpoint 5", "set " + far + pump + ":step 2", "call " + far + pump + ":poll_now",
				"create " + far + "/devices/new simulator points=2", "remove " + far + "/alerts/old",
				"create " + far + "/dashboards/d dashboard", "create " + far + "/alerts/part" + definition,
			} {
				if out, err := part(command); outdated && !strings.Contains(out, "upgrade that node") || !outdated && err != nil {
					t.Errorf("%s: %v", command, err)
				}
			}
			site.await(`^value>80 `, "get", "/alerts/hot:when")
		})
	}
}

// TestConfinedUsersGainNothingBehindThePreviousRelease has a site that ignores restrictions behind a relay
// of the previous release, which alone can tell it. BANYAN_PREVIOUS names that release.
func TestConfinedUsersGainNothingBehindThePreviousRelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	dir := os.Getenv("BANYAN_PREVIOUS")
	if dir == "" || !release.predates040(t) || !release.has(t, "alerts") {
		t.Log("this is for releases that have definitions and ignore restrictions")
		return
	}
	const far = "/north/sites/site"
	relay, site := newPair(t, releaseIn(dir), release)
	top := newNode(t, current, "top")
	relay.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "configure")
	site.cli("create", "/alerts/hot", "alert", "watch=/devices/pump:setpoint", "when=value > 80", "message=the pump is hot")
	site.cli("set", pump+":setpoint", "90")
	top.await("the pump is hot", "alerts")

	part := top.addUser("part", far+"/devices/vault/**=none", far+"/**=configure")
	for _, command := range []string{
		"create " + far + "/dashboards/m model formulas=x=1", "set " + far + "/alerts/hot:when false", "alerts test " + far + "/alerts/hot --since 1h",
	} {
		if out, _ := part(command); !strings.Contains(out, "upgrade the nodes") {
			t.Errorf("%s gives: %s", command, out)
		}
	}
}
