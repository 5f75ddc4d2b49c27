package server

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

// TestEverySettingWithPathsFollowsAMove fails for a new setting whose description speaks of paths in
// the tree, until it is declared to hold paths, or listed here.
func TestEverySettingWithPathsFollowsAMove(t *testing.T) {
	t.Parallel()
	others := strings.Fields(`mount:path mount:copy_where mount:enrol_paths fleet-assignment:file alert:message alert:by rule:by processor:match
		incident-policy:owner route:channel route:group_by task:queue availability-report:maintenance prometheus-targets:files prometheus-targets:metrics_path`)
	speaksOfPaths := regexp.MustCompile(`(?i)\bpaths?\b|patterns of|/devices/|/sites/`)

	n := makeNode(t, "hq")
	kinds := n.Router().Kinds
	for name, kind := range kinds {
		for _, s := range kind.Schema.Settings {
			listed := s.Means.Has(model.HoldsPaths)
			isDriver := kind.Schema.FunctionIndex("poll_now") >= 0 || kind.Whole && kind.Movable
			exempt := isDriver || s.Name == "logo" || s.Name == "channel" || slices.Contains(others, name+":"+s.Name)
			if s.Type == model.TypeString && speaksOfPaths.MatchString(s.Description) && !listed && !exempt {
				t.Errorf("%s:%s is not rewritten by a move: %s", name, s.Name, s.Description)
			}
		}
	}

}
