package checks

import (
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// LongestDelay returns the longest delay that an override's check has at or below its target, wherever
// that is set. It is zero for a context of another kind.
func (s *Service) LongestDelay(override *tree.Context) (longest time.Duration) {
	if override.Schema.Kind != access.KindOverride {
		return 0
	}
	target := Beside(override.Path, controller.DevicesPath)
	if to, named := override.SettingNamed(settingTarget).Ref(); named {
		target = to.Path
	}

	var paths []model.Path
	s.cfg.Tree.Walk(target, nil, func(c *tree.Context) bool {
		paths = append(paths, c.Path)
		return true
	})
	for _, path := range paths {
		rules, _ := s.Rules(path)
		if down := s.DownRule(path); down != nil {
			rules = append(rules, down)
		}
		for _, r := range rules {
			if r.Name == override.SettingNamed(settingCheck).Text() {
				longest = max(longest, r.Wait)
			}
		}
	}
	return longest
}
