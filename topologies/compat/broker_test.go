package compat

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestBrokerDuringAnUpgrade moves the leadership between versions. Sessions survive that.
func TestBrokerDuringAnUpgrade(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		t.Log("only members of the release before work with this one")
		return
	}
	c := newCluster(t, release)
	port, token := porttest.ReservePort(t), c.cli("tokens", "add", "mqtt")
	c.cli("create", "/devices/broker", "mqtt-broker", "listen=127.0.0.1:"+port)
	mosquitto := func(program, arguments string) (out []byte) {
		t.Helper()
		all := append([]string{"-h", "127.0.0.1", "-p", port, "-u", "any", "-P", token, "-q", "1"}, strings.Fields(arguments)...)
		eventually(t, func() (err error) {
			if out, err = exec.CommandContext(t.Context(), needs.Program(t, "mosquitto_"+program), all...).CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
		return out
	}
	expectFirst := func(client, want string) {
		t.Helper()
		if got := strings.TrimSpace(string(mosquitto("sub", "-c -t + -C 1 -W 5 -i "+client))); got != want {
			t.Fatalf("client %s gets %q first, want %q", client, got, want)
		}
	}

	for _, m := range c.members[:2] {
		c.stopMember(m)
		c.startMember(m, current)
		c.lead(m)
	}
	mosquitto("sub", "-c -t + -E -i early")
	mosquitto("sub", "-c -t + -E -i late")
	mosquitto("pub", "-t meter -m queued")
	mosquitto("pub", "-t valve -m open -r")
	c.lead(c.members[0])
	expectFirst("early", "queued")

	c.lead(c.members[2])
	mosquitto("pub", "-t valve -m closed -r")
	c.lead(c.members[1])
	mosquitto("pub", "-t meter -m new -r")
	expectFirst("late", "queued")
}
