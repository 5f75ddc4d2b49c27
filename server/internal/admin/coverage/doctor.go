package coverage

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
)

const (
	doctorTimeout = 4 * time.Second
	maxNamedNodes = 5
)

var warnings = map[string]string{
	aspectNotified: "a failure would reach nobody",
	aspectRoutes:   "a route has stopped, at least in part, or will reach nobody",
	aspectSettings: "settings have no recent backup",
	aspectHistory:  "history has no complete copy",
	aspectWatched:  "only the reachability of some devices is watched, or their silence would go unnoticed",
}

// findings warns of the open holes. It never fails, because scripts rely on doctor's exit code.
func (s *Service) findings(ctx context.Context, by access.Principal) (found []doctor.Finding) {
	const check = "coverage"
	ctx, cancel := context.WithTimeout(ctx, doctorTimeout)
	defer cancel()
	report, err := s.report(ctx, by, model.Root, true)
	if err != nil {
		return []doctor.Finding{doctor.Found(check, doctor.Unknown, "run `banyan coverage`", "it cannot be worked out now: %v", err)}
	}

	for _, aspect := range aspects {
		var nodes []string
		for i := range report.Holes {
			if h := &report.Holes[i]; h.State == stateHole && h.Aspect == aspect {
				nodes = append(nodes, h.Node)
			}
		}
		if len(nodes) > 0 {
			found = append(found, doctor.Found(check, doctor.Warning, "run `banyan coverage`, and mend or accept each hole", "%s at %s", warnings[aspect], nameSome(nodes)))
		}
	}

	switch {
	case len(found) > 0:
		return found
	case report.Unknown > 0:
		return []doctor.Finding{doctor.Found(check, doctor.Skipped, "run `banyan coverage`", "no hole is known, but this node cannot know everything")}
	}
	return []doctor.Finding{doctor.Good(check, "no hole is open")}
}

func nameSome(nodes []string) string {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	if len(nodes) > maxNamedNodes {
		return fmt.Sprintf("%s and %d more", strings.Join(nodes[:maxNamedNodes], ", "), len(nodes)-maxNamedNodes)
	}
	return strings.Join(nodes, ", ")
}
