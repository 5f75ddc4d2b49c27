package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestMoveShowsNothingThatARuleHides(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const denied, overridden = "an access rule that you may not change", "a rule of /users/guest"
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", "/users/carol:rules", "pattern,right\n/devices/**,configure\n")
		n.set("hq", "/users/local:rules", "pattern,right\n/regions/**,configure\n")
		for _, node := range []string{"berlin", "hq"} {
			n.create(node, "/users/guest", "user")
		}

		for i, c := range []struct {
			mover, rules string
			leave        bool
			refusal      string
			rulesAfter   string
		}{
			{"berlin", "OLD/vault/**,none ROOT/**,view", false, "", "NEW/vault/**"},
			{"hq", "OLD/vault/**,none ROOT/**,view", false, "", "NEW/vault/**"},
			{"berlin", "OLD/vault/**,none ROOT/**,view", true, "", "OLD/vault/**"},
			{"berlin", "OLD/**,none ROOT/**,view", false, "", "OLD/**"},
			{"berlin", "NEW/**,view OLD/vault/**,none", false, overridden, ""},
			{"carol@berlin", "OLD/vault/**,none ROOT/**,view", false, denied, ""},
			{"carol@berlin", "OLD/vault/**,none ROOT/**,view", true, denied, ""},
			{"carol@berlin", "OLD/**,none ROOT/**,view", false, denied, ""},
			{"carol@berlin", "OLD/vault/**,view ROOT/**,operate", false, denied, ""},
			{"local@hq", "OLD/vault/**,none ROOT/**,view", false, denied, ""},
			{"carol@berlin", "NEW/**,view /**,none", false, "", "NEW/**"},
			{"carol@berlin", "OLD/vault/**,none NEW/**,none ROOT/**,view", false, "", "OLD/vault/**"},
		} {
			node, root := "berlin", "/devices"
			if strings.HasSuffix(c.mover, "hq") {
				node, root = "hq", berlinAtHQ+"/devices"
			}
			paths := strings.NewReplacer("ROOT", root, "OLD", fmt.Sprint(root, "/old", i), "NEW", fmt.Sprint(root, "/new", i), " ", "\n")
			n.create("berlin", fmt.Sprint("/devices/old", i, "/vault"), "simulator")
			n.set(node, "/users/guest:rules", "pattern,right\n"+paths.Replace(c.rules))
			time.Sleep(5 * time.Second)

			_, err := n.catalog(c.mover).Move(n.Context(), &apiv1.MoveRequest{Path: paths.Replace("OLD/vault"), To: paths.Replace("NEW/vault"), LeaveRights: c.leave})
			got := fmt.Sprint(err)
			if (err != nil) != (c.refusal != "") || !strings.Contains(got, c.refusal) || c.refusal == denied && strings.Contains(got, "guest") {
				n.Errorf("%+v: %v", c, err)
			}
			n.same(fmt.Sprint("it has moved in case ", i), n.exists("berlin", fmt.Sprint("/devices/new", i, "/vault")), c.refusal == "")
			n.contains("the rules", fmt.Sprint(n.get(node, "/users/guest:rules")), paths.Replace(c.rulesAfter))
		}
	})
}
