package wan

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
)

// The site reaches the cluster only through HAProxy. Its probe and a user there both go on writing while
// the leader is killed.
func TestLeaderIsKilledBehindHAProxy(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		members := n.newCluster(recipe(n.TB, page, haproxyEndingTLS, "yaml"))
		hq, probe := members["a"], n.newProbe()
		n.haproxy(hq, recipe(n.TB, page, haproxyEndingTLS, "haproxy"))
		probe.logInTo(hq, siteCertificate)
		probe.join(hq.invite(), "websocket")
		exercise(hq, probe)

		var confirmed []string
		written := 0
		write := func(profile string) error {
			written++
			message := fmt.Sprintf("entry %d at %s.", written, profile)
			_, err := probe.attempt("", "--profile", profile, "--timeout", "10s", "events", "append", "/system", message, "--severity", "error")
			if err == nil {
				confirmed = append(confirmed, message)
			}
			return err
		}
		writeRounds := func() {
			for range 15 {
				waittest.Eventually(n, func() error {
					if err := write("default"); err != nil {
						n.Fatalf("the probe must work without the link: %v", err)
					}
					return write("hq")
				})
			}
		}

		leader := regexp.MustCompile(`"leader":"(\w)"`).FindStringSubmatch(hq.banyan("cluster", "status", "--json"))
		if leader == nil {
			n.Fatal("the cluster has no leader")
		}
		writeRounds()
		if err := members[leader[1]].server.Process.Kill(); err != nil {
			n.Fatal(err)
		}
		writeRounds()

		probe.await(`"leader":"[^"`+leader[1]+`]"`, "--profile", "hq", "cluster", "status", "--json")
		waittest.Eventually(n, func() error {
			stored, err := probe.attempt("", "--profile", "hq", "events", "--text", "entry", "--limit", "0")
			if err != nil {
				return err
			}
			for _, message := range confirmed {
				if count := strings.Count(stored, message); count != 1 {
					return fmt.Errorf("%q was confirmed, and hq has it %d times", message, count)
				}
			}
			return nil
		})
		probe.await(`active.*too-high|too-high.*active`, "--profile", "hq", "alerts", "--path", mount, "--json")
		probe.await(`^set `, "--profile", "hq", "set", mount+"/devices/pump:setpoint", "50")
		probe.await(`^50 +good`, "--profile", "hq", "get", mount+"/devices/pump:setpoint")
	})
}

// newCluster starts the members a, b and c. The long election timeout suits a busy machine.
func (n *network) newCluster(settings string) map[string]*node {
	n.Helper()
	first := n.newHQ(settings)
	first.banyan("cluster", "init", "--member", "a", "--address", hqIP+":7444", "--election-timeout", "2s")
	first.await(`"leader":"a"`, "cluster", "status", "--json")

	members := map[string]*node{"a": first}
	for name, ip := range map[string]string{"b": "10.0.2.2", "c": "10.0.3.2"} {
		member := &node{host: n.host(name, ip)}
		member.feed(first.banyan("cluster", "invite"), "cluster", "join", "-", "--dir", "node", "--member", name, "--address", ip+":7444")
		member.configure(settings)
		member.serve(7444)
		members[name] = member
	}
	first.await(`"tolerance":1`, "cluster", "status", "--json")
	return members
}
