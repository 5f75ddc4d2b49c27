package alerts

import (
	"slices"

	"banyan/access"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/subjects"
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
				rule.Alerts = append(rule.Alerts, in.ruleAlert(rule.Name, subjects.SightOf(nil, decider, who)))
			}
		}
		all = append(all, rule)
	}
	return all
}

// ruleAlert describes an active or pending alert of the named rule, without what it shows of hidden sources.
func (in *instance) ruleAlert(rule string, sight subjects.Sight) series.Alert {
	a := series.AlertOf(rule, &in.Machine, in.began, in.labels, in.sample)
	sources, plain := in.shown, a.Constant
	if in.Active() {
		sources = slices.Concat(sources, in.Record.Sources)
		plain = in.Record.PlainLabels
	}
	entity := access.Entity{Path: in.context(), Kind: KindOpen, Subject: &access.Subject{Kind: KindOpen, Path: in.path}}
	if len(sources) == 0 || sight.SeesSources(entity, sources) {
		return a
	}

	a.Value = ""
	a.Labels = subjects.PlainLabels(a.Labels, append(slices.Clip(plain), series.SettingAlertName))
	a.Labels["path"] = in.path.String()
	a.Annotations = map[string]string{"summary": subjects.MaskedMessage(in.def.path, "", in.path)}
	return a
}
