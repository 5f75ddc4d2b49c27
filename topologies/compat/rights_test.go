package compat

import (
	"strings"
	"testing"

	"banyan/internal/needs"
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
			top.login("whole", top.cli("users", "add", "whole", "--rule", far+"/**=configure"), "--name", "whole")
			top.login("part", top.cli("users", "add", "part", "--rule", far+"/devices/vault/**=none", "--rule", far+"/**=configure"), "--name", "part")
			as := func(user, command string) error {
				_, err := current.run(top.home, "", strings.Fields("--profile "+user+" "+command)...)
				return err
			}
			const definition = " alert watch=/devices/*:setpoint when=value>80"

			top.cli(strings.Fields("create " + far + "/alerts/hot" + definition)...)
			eventually(t, func() error { return as("whole", "create "+far+"/alerts/whole"+definition) })
			for _, command := range []string{
				"set " + far + pump + ":setpoint 5", "set " + far + pump + ":step 2", "call " + far + pump + ":poll_now",
				"create " + far + "/devices/new simulator points=2", "remove " + far + "/devices/new",
				"create " + far + "/dashboards/d dashboard", "set " + far + "/alerts/whole:enabled false", "remove " + far + "/alerts/whole",
			} {
				if err := as("part", command); err != nil {
					t.Error(err)
				}
			}

			if !release.predates040(t) { // it applies the user's rules, so nothing has to be refused
				if err := as("part", "create "+far+"/alerts/part"+definition); err != nil {
					t.Error(err)
				}
				return
			}
			for _, command := range []string{
				"create " + far + "/alerts/part" + definition, "create " + far + "/alerts/part --until 1m" + definition,
				"create " + far + "/dashboards/m model formulas=x=1", "create " + far + "/alerts/w maintenance paths=/** at=02:00 duration=1h",
				"create " + far + "/routes/r route channel=/channels/c", "set " + far + "/alerts/hot:when value>1", "alerts test " + far + "/alerts/hot --since 1h",
			} {
				if err := as("part", command); err == nil || !strings.Contains(err.Error(), "upgrade the nodes") {
					t.Errorf("%s: %v", command, err)
				}
			}
			site.await(`^value>80 `, "get", "/alerts/hot:when")
		})
	}
}
