package reports

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// checks reports the scheduled reports that are failing, without waiting for their alert's delay.
func (s *Service) checks(_ context.Context, by access.Principal) (found []doctor.Finding) {
	s.mu.Lock()
	paths := slices.SortedFunc(maps.Values(s.saved), model.Path.Compare)
	s.mu.Unlock()

	decider := s.cfg.Router.Decider()
	for _, path := range paths {
		c, exists := s.cfg.Tree.Lookup(path)
		if exists && controller.Sees(decider, by, &c) && s.cfg.Variable(path, "state").Text() == "failing" {
			detail := s.cfg.Variable(path, "detail").Text()
			found = append(found, doctor.Found("reports", doctor.Warning, "check its settings and its channel", "%s is failing: %s", path, detail))
		}
	}
	return found
}
