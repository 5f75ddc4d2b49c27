package notify

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/tags"
)

// problemOnlyPeople is the reason why a blind-limit alert is not sent to a webhook or a pager. It
// does not count as a failure.
const problemOnlyPeople = "the route takes it only for its limit, so it goes to people and chats alone"

// limitsOf returns, for a blind-limit alert, the alerts that its blind limits can no longer raise.
func (s *Service) limitsOf(a *alerts.Alert) (limits []*observed) {
	if !a.IsBlindLimit() {
		return nil
	}

	reader := tags.NewNodeReader(s.cfg.Tree)
	for _, blinded := range a.Blinded {
		o := &observed{path: blinded.Path, definition: blinded.Definition, original: s.cfg.Subjects.OriginalOf(blinded.Definition), severity: blinded.Severity}
		o.Alert.Tags = reader.At(blinded.Path)
		if blinded.Check != "" {
			o.Alert.Labels = map[string]string{"check": blinded.Check}
		}
		limits = append(limits, o)
	}
	return limits
}

// takesForLimit reports whether the route would take an alert of one of the limits that are blind.
func (r *route) takesForLimit(o *observed) bool {
	return r.within.Contains(o.definition) && slices.ContainsFunc(o.limits, r.matches)
}

// isOnlyForPeople reports whether a route has taken a blind-limit alert only because it matches one
// of the blind limits. A program behind a webhook expects only alerts that match the route's
// filters.
func (r *route) isOnlyForPeople(a *Alert) bool {
	o := &observed{}
	o.definition, _ = model.ParsePath(a.Definition) // the root if it is none
	if o.definition.Base() != builtin.BlindLimit {
		return false
	}

	o.path, _ = model.ParsePath(a.Path)
	o.severity = a.Level()
	o.Alert = *a
	return !r.matches(o)
}

// isForPrograms reports whether a channel is a webhook, a pager or Alertmanager.
func (d *dispatcher) isForPrograms(channel string) bool {
	l := d.queue.lanes[channel]
	return l != nil && l.channel != nil && !l.channel.merges
}
