package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

func TestStatusListsAMountWithoutALink(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		problems := func() (paths string) {
			time.Sleep(time.Minute)
			status, err := apiv1connect.NewStatusServiceClient(n.at("hq").http, n.at("hq").url).Status(n.Context(), &apiv1.StatusRequest{})
			n.must(err)
			for _, p := range status.GetProblems() {
				paths += p.GetPath()
			}
			return paths
		}
		n.Cut("laboe", "hq")
		n.same("the problems in an outage", problems(), "/links/laboe")

		_, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/links/laboe", Function: "revoke"})
		n.must(err)
		_, err = n.at("hq").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/links/laboe"})
		n.must(err)
		n.same("the problems without the link", problems(), "/mounts/laboe")
	})
}
