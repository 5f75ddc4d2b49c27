package topologies

import (
	"fmt"
	"strings"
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

const regionTiers = `
network: region
nodes:
  hq: {}
  north: {}
  berlin:
    devices:
      /devices/tank: {kind: push, offline_after: 0s}
links:
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /north}
users:
  hq:
    operator: [{pattern: "/north/sites/berlin/**", right: operate}]
`

func TestStatusOfASiteThatIsDownForItsOperator(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkWith(t, regionTiers, &radio{}, func(n *alertNetwork) {
		n.create("berlin", "/alerts/full", "alert", "watch=/devices/tank/values:level", "critical_at=90", "message=full")
		for _, level := range []string{"95", "50"} {
			n.push("/devices/tank", `{"level": `+level+`}`)
			time.Sleep(time.Minute)
		}
		n.Cut("berlin", "north")
		time.Sleep(10 * time.Minute)

		operator := n.at("operator@hq")
		status, err := apiv1connect.NewStatusServiceClient(operator.http, operator.url).Status(n.Context(), &apiv1.StatusRequest{})
		n.must(err)
		var got []string
		for _, s := range status.GetSites() {
			got = append(got, fmt.Sprint(s.GetName(), " with alerts: ", s.GetAlerts()))
		}
		for _, a := range n.alerts("operator@hq") {
			if a.GetMessage() == "full" {
				got = append(got, fmt.Sprint("active or unknown: ", a.GetActive() || a.GetUnknown()))
			}
		}
		n.same("the status", strings.Join(got, "; "), "berlin with alerts: 1; active or unknown: false")
	})
}
