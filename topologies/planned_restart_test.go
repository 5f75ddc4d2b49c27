package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func (n *alertNetwork) stopAsPlanned(node string) {
	n.Helper()
	if c := n.clients[node]; c != nil {
		c.Close()
		delete(n.clients, node)
	}
	n.Node(node).AnnounceRestart()
	n.must(n.stop(node))
}

func (n *alertNetwork) mentions(place, address, want string) {
	n.Helper()
	if got := fmt.Sprint(n.get(place, address)); !strings.Contains(got, want) {
		n.Fatalf("%s at %s is %q, want %q in it", address, place, got, want)
	}
}

func TestHeavyFleetPlannedRestartPagesNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := newTold(t)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		for _, node := range []string{"hq", "north", "berlin"} {
			n.create(node, "/channels/ops", "webhook", "url="+r.URL)
			n.create(node, "/routes/ops", "route", "channel=/channels/ops")
		}
		n.create("berlin", "/alerts/open", "alert", "watch=/devices/sim:state", `when=value == "ok"`, "clear=false", "message=open")
		n.create("hq", "/alerts/gone", "alert", `query=absent(setpoint{path="`+berlinAtHQ+`/devices/sim"})`, "message=gone")
		n.create("hq", "/alerts/below", "alert", "watch=/regions/north/links/berlin:state", `when=value != "up"`, "message=below")
		r.expect(n, time.Minute, "raised open ok; raised open ok; raised open ok")

		for _, node := range []string{"berlin", "north"} {
			n.Log("restarting", node)
			n.stopAsPlanned(node)
			time.Sleep(time.Second)
			if node == "north" {
				n.mentions("hq", "/mounts/north:state", "stale")
				n.mentions("hq", "/links/north:detail", "planned restart")
				n.mentions("berlin", "/links/north:detail", "planned restart")
				n.Cut("berlin", "north") // so that north has to wait after its start
			}
			time.Sleep(80 * time.Second)
			n.must(n.Restart(node))
			time.Sleep(20 * time.Second)
			n.Heal("berlin", "north")
			r.expect(n, 90*time.Second, "")
		}

		n.stopAsPlanned("berlin")
		r.expect(n, 115*time.Second, "")
		time.Sleep(time.Minute)
		n.same("pages for a site that stays away", r.count("raised the link to berlin is down"), 2)
	})
}
