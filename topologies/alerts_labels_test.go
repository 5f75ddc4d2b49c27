package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestLinkAlertsUseLabels(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		label := func(node, path, text string) {
			change := &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Label: &text}}
			_, err := n.at(node).Tree.Apply(n.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{{Path: path, Operation: change}}})
			n.must(err)
		}
		label("berlin", "/system", "Berlin works")
		n.expect(5*time.Second, "hq")
		n.Cut("berlin", "north")
		n.expect(30*time.Second, "hq", "the link to Berlin works is down [affects 1]")

		label("hq", "/links/north", "Northern fibre")
		n.Cut("north", "hq")
		time.Sleep(30 * time.Second)
		for _, a := range n.alerts("hq") {
			if a.GetMessage() == "the link to Northern fibre is down" {
				return
			}
		}
		n.Errorf("no alert has the link's label: %v", n.alerts("hq"))
	})
}
