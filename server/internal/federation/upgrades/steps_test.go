package upgrades

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/fleet"
	"banyan/tree"
)

func TestAStepLeavesNoLinkedNodeBehind(t *testing.T) {
	var route tree.Route
	var tiers []fleet.Site
	for i, name := range []string{"region", "site", "probe"} {
		hop := tree.Hop{Node: model.NodeID{byte(i + 1)}, Name: name}
		route = append(route, hop)
		tiers = append(tiers, fleet.Site{Hop: hop, System: tree.Context{Route: route}})
	}

	for _, c := range []struct {
		versions string // of hq and of each tier
		target   int
		want     string
	}{
		{"0.7.0 0.6.0 0.6.0~dev1 0.6.0", 1, ""},
		{"0.7.0 0.6.0 0.5.0 0.5.0", 1, "one release at a time"},
		{"0.7.0 0.6.0 0.6.0 0.5.0", 1, "linked with probe, which runs 0.5.0"},
		{"0.7.0 0.5.0 0.6.0 0.6.0", 1, "linked with region, which runs 0.5.0"},
		{"0.5.0 0.6.0 0.6.0 0.6.0", 0, "linked with hq, which runs 0.5.0"},
		{"0.7.0 0.6.0 0.6.0 0.5.0", 0, ""}, // the probe is not its peer
		{"0.7.0 0.7.0 0.7.0 0.4.0", 1, ""}, // a patch changes nothing for the probe
		{"0.7.0 0.6.0 0.6.0 devel", 1, ""},
	} {
		versions := strings.Fields(c.versions)
		s := &Service{Config: Config{Env: controller.Env{Name: "hq", Version: versions[0]}}}
		got := s.stepProblem("0.7.1", &tiers[c.target], tiers, func(site *fleet.Site) string { return versions[len(site.System.Route)] })
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s with %s: got %q, want %q", tiers[c.target].Name, c.versions, got, c.want)
		}
	}
}
