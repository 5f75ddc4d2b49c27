package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// recorded returns those of berlin's devices that get new samples in history.
func (n *alertNetwork) recorded(devices ...string) string {
	n.Helper()
	time.Sleep(5 * time.Second)
	from := model.TimeOf(time.Now()).String()
	time.Sleep(10 * time.Second)

	var found []string
	for _, name := range devices {
		past, _ := n.at("berlin").History.History(n.Context(), &apiv1.HistoryRequest{Address: "/devices/" + name + ":polls", From: from})
		if strings.Count(fmt.Sprint(past.GetSamples()), `"good"`) > 2 {
			found = append(found, name)
		}
	}
	return strings.Join(found, " ")
}

func TestHistoryPolicyKeepsTheRightsWithWhichItWasSaved(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, author := range map[string]struct{ user, node, berlin string }{
		"a local user":      {"outsider", "berlin", ""},
		"a user from above": {"operator", "hq", "/sites/berlin"},
	} {
		t.Run(name, func(t *testing.T) {
			withRota(t, []string{"channel=/channels/push", "enabled=false"}, func(n *alertNetwork, _ *toldReceiver) {
				n.set("berlin", "/exports/hq:right", "configure")
				account, eng := "/users/"+author.user, author.user+"@"+author.node
				n.set(author.node, account+":rules", fmt.Sprintf("pattern,right\n%[1]s/devices/vault/**,none\n%[1]s/devices/gauge/**,view\n/**,configure", author.berlin))
				for _, device := range []string{"open", "gauge", "vault"} {
					n.create("berlin", "/devices/"+device, "simulator", "points=0", "poll_interval=1s")
				}
				n.create("berlin", "/history/zz-all", "history-policy", "paths=/devices/**", "retention=87600h")
				n.same("at first", n.recorded("open", "gauge", "vault"), "open gauge vault")

				n.refusesSet(eng, author.berlin+"/history/zz-all:retention", "1h", "that you may not configure")
				n.refusesSet(eng, author.berlin+"/events:keep_for", "1h", "configure /**")
				n.refusesCreate(eng, author.berlin+"/history/storage", "history-storage", "configure /**", "max_series=0")
				n.refusesCreate(eng, author.berlin+"/history/gauge", "history-policy", "that is nothing", "paths=/devices/gauge", "record=false")

				n.create(eng, author.berlin+"/history/quiet", "history-policy", "paths=/devices/**", "record=false")
				n.set(eng, author.berlin+"/history/quiet:interval", "1s")
				n.same("with the policy", n.recorded("open", "gauge", "vault"), "gauge vault")

				n.set(author.node, account+":rules", "pattern,right\n/**,configure")
				n.same("after a promotion", n.recorded("open", "gauge", "vault"), "gauge vault")
				n.remove(author.node, account)
				n.move("berlin", "/devices/vault", "/devices/safe", true)
				n.same("after a departure and a move", n.recorded("open", "gauge", "safe"), "gauge safe")
				n.restart("berlin")
				n.same("after a restart", n.recorded("open", "gauge", "safe"), "gauge safe")

				n.set("berlin", "/history/quiet:record", "false")
				n.same("saved by an administrator", n.recorded("open", "gauge", "safe"), "")
			})
		})
	}
}
