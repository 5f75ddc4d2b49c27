package notify

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/tags"
)

// problemOnlyPeople is why a webhook or a pager is not sent the alert of a blind limit. It is no failure.
const problemOnlyPeople = "the route takes it only for its limit, so it goes to people and chats alone"

// limitsOf returns the alerts that the limits of a blind-limit can no longer raise.
func (s *Service) limitsOf(a *alerts.Alert) (limits []*observed) {
	if !a.IsBlindLimit() {
		return nil
	}

	reader := tags.NewNodeReader(s.cfg.Tree)
	for _, blinded := range a.Blinded {
		o := &observed{path: blinded.Path, definition: blinded.Definition, severity: blinded.Severity}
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

// isOnlyForPeople reports whether a route has the alert of a blind limit although its filters do not
// match that. A program behind a webhook was written for what they match.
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
