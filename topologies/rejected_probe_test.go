package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestRejectedProbeWaitsAgainOrIsRefused(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		token := "token=" + n.callLinks("hq", "invite_many", "name=shops", "mount=/shops/{name}", "uses=9", "expires=24h", "addresses="+linksAddress("hq"))["token"]
		n.callLinks("spare", "join", token)
		pauses := []time.Duration{0, 2 * time.Minute} // before and after the probe has dialled again
		for _, pause := range pauses {
			time.Sleep(2 * time.Minute)
			n.callLinks("hq", "reject", "all=true")
			time.Sleep(pause)
			n.same("the probes after a rejection", n.callLinks("hq", "probes")["probes"], "[]")
			n.callLinks("spare", "join", token)
			n.contains("the probes", n.callLinks("hq", "probes")["probes"], "spare waiting")
		}

		time.Sleep(2 * time.Minute)
		checked, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: "doctor"})
		n.must(err)
		n.contains("the findings", checked.String(), "1 waiting for approval")

		n.callLinks("hq", "withdraw", "name=shops")
		n.callLinks("spare", "join", token) // it is still waiting
		n.callLinks("hq", "reject", "all=true")
		for _, pause := range pauses {
			time.Sleep(pause)
			n.refusesLinks("the invitation was revoked", "spare", "join", token)
		}
	})
}

func TestRepeatedJoinSucceedsForALinkThatHasWorked(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		token := "token=" + n.callLinks("hq", "invite_many", "name=shops", "mount=/shops/{name}", "uses=9", "expires=24h", "addresses="+linksAddress("hq"))["token"]
		n.callLinks("spare", "join", token)
		n.callLinks("hq", "approve", "all=true")
		time.Sleep(5 * time.Minute)

		_, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/links/spare", Function: "revoke"})
		n.must(err)
		time.Sleep(2 * time.Minute)
		n.same("the link", n.callLinks("spare", "join", token)["link"], "hq")
	})
}
