package mutenodes

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestFirstFindingsAfterAnUpgradeAreOneAlert(t *testing.T) {
	start, s := time.Unix(1e9, 0), New(Config{})
	s.gatherUntil = start.Add(gatherFor)
	due := func(after time.Duration, names ...string) (found []string) {
		var nodes []peering.MuteNode
		for _, name := range names {
			nodes = append(nodes, peering.MuteNode{Hop: tree.Hop{Name: name}, Path: model.MustPath("/" + name), Links: 1})
		}
		s.nodes.Store(&nodes)
		if now := start.Add(after); s.track(now) {
			for _, at := range s.sites {
				if at.isDue(now) {
					found = append(found, at.Name)
				}
			}
		}
		return found
	}

	for _, step := range []struct {
		after          time.Duration
		reported, want string
	}{{time.Second, "a", ""}, {gatherFor, "a b", "2 sites"}, {time.Minute, "b", "2 sites"}, {time.Hour, "c", "c"}} {
		if got := strings.Join(due(step.after, strings.Fields(step.reported)...), ","); got != step.want {
			t.Errorf("after %s, the alerts are about %q, want %q", step.after, got, step.want)
		}
	}
	if got := s.sites[controller.SystemPath].description(); !strings.HasSuffix(got, "a, b.") {
		t.Errorf("the summary does not name its sites: %s", got)
	}
}
