package alerts

import (
	"banyan/access"
	"banyan/server/internal/alerting/alerts/series"
)

// Rules returns this node's enabled definitions on queries with their alerts, as far as somebody
// may see them.
func (s *Service) Rules(who access.Principal) (all []series.Status) {
	e, decider := s.engine, s.Router.Decider()
	e.lock()
	defer e.mu.Unlock()
	for _, d := range e.definitions {
		if d.rule == nil || !d.enabled || !series.Readable(decider, who, d.path, KindDefinition, series.SettingQuery, series.SettingLabels, series.SettingAnnotations) {
			continue
		}
		rule := d.rule.Status(d.path, &d.policy)
		if d.poll != nil && d.poll.spec == d.spec {
			rule.Evaluation = d.poll.latest
		}
		rule.Problem = d.problem()
		for _, in := range d.instances {
			if in.activeOrPending() && series.Readable(decider, who, in.context(), KindOpen) {
				rule.Alerts = append(rule.Alerts, series.AlertOf(rule.Name, &in.Machine, in.began, in.labels, in.sample))
			}
		}
		all = append(all, rule)
	}
	return all
}
