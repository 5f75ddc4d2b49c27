package topologies

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestSiteMoveKeepsTagsAndRestrictions(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		terms := map[string]string{"site_tags": "role=shop", "ignore_own_tags": "true", "enrol": "false", "enrol_hops": "0"}
		for name, value := range terms {
			n.set("hq", "/mounts/laboe:"+name, value)
		}
		token, report := n.moveLaboe()
		n.same("the report has a loss", strings.Contains(report, "role=shop") || strings.Contains(report, "again at the region"), false)

		n.set("hq", "/mounts/laboe:enrol_nodes", "3") // too late for the invitation
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.expectMoves("would lose its setting enrol_nodes")
		n.set("north", "/mounts/laboe:enrol_nodes", "3")
		n.expectMoves("[]")
		for name, value := range terms {
			n.same(name, fmt.Sprint(n.get("north", "/mounts/laboe:"+name)), value)
		}

		n.refusesLinks("exists already", "north", "invite_probe", "name=laboe", "mount=/sites/laboe", "enrol=true")
		n.refusesLinks("0 to 16", "north", "invite_probe", "name=other", "mount=/sites/other", "enrol_hops=17", "addresses="+linksAddress("north"))
	})
}
