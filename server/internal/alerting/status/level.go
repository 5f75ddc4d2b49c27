package status

import (
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/tree"
)

// level is a status. A greater one is worse.
type level uint8

const (
	levelOK level = iota
	levelWarning
	levelUnknown
	levelError
	levelCritical
	levelDown
)

func (l level) String() string {
	return [...]string{"ok", "warning", "unknown", "error", "critical", "down"}[l]
}

// role says how the status of a context is determined.
type role uint8

const (
	roleOther role = iota // by the quality of its variables
	roleDevice
	roleLink
	roleService // a part of the node that reports a state, such as a rule or a channel
)

var serviceKinds = map[string]bool{
	"mount": true, "rule": true, "processor": true, "route": true, "webhook": true, "email": true, "alertmanager": true,
	"xmpp": true, "heartbeat": true, "tenant": true, "tenant-probe": true, "desk": true,
}

// roleOf returns the role for a schema. It recognizes devices by their variables, because a mounted
// context may come from a driver that this node lacks.
func roleOf(s *model.Schema) role {
	switch {
	case s.Kind == "link":
		return roleLink
	case serviceKinds[s.Kind]:
		return roleService
	case s.VariableIndex(devices.VariableStateSince) >= 0 && s.VariableIndex(devices.VariablePolls) >= 0:
		return roleDevice
	}
	return roleOther
}

// stateLevels has the states that are not ok. What was switched off on purpose is ok.
var stateLevels = map[role]map[string]level{
	roleDevice: {
		"": levelUnknown, devices.StateStarting: levelUnknown, devices.StateSuspended: levelUnknown,
		devices.StateNoResponse: levelDown, devices.StateFailed: levelDown, devices.StateMisconfigured: levelDown,
	},
	roleLink: {
		"": levelUnknown, "starting": levelUnknown, "partial": levelWarning, "withdrawn": levelWarning,
		"connecting": levelDown, "stalled": levelDown, "stale": levelDown, "refused": levelDown, "incomplete": levelDown,
	},
	roleService: {
		"stale": levelUnknown, "failing": levelWarning, "failed": levelWarning, "stopped": levelWarning,
		"refused": levelWarning, "withdrawn": levelWarning, "loop": levelWarning, "connecting": levelWarning, "stalled": levelWarning,
	},
}

// levelOf is the status of one context, without its alerts.
func levelOf(r role, s *tree.Summary) level {
	if s.Unreachable != 0 || s.Outdated {
		return levelUnknown
	}
	if l := stateLevels[r][s.State]; l != levelOK || s.Worst.Level != model.Bad {
		return l
	}
	switch {
	case r == roleOther && s.Worst.Reason == model.ReasonParent:
		return levelUnknown
	case r == roleOther && s.Worst.Reason == model.ReasonNoReply:
		return levelDown // a part of a device that does not answer
	}
	return levelWarning
}

// alertLevel is the status that an active alert gives its context.
func alertLevel(a *alerts.Alert) level {
	l := levelOK
	switch a.Severity {
	case model.SeverityCritical:
		l = levelCritical
	case model.SeverityError:
		l = levelError
	case model.SeverityWarning:
		l = levelWarning
	}
	if a.Unknown {
		return max(l, levelUnknown)
	}
	return l
}

// tally sums up contexts and alerts.
type tally struct {
	level                 level
	cause                 model.Path
	down, unknown, alerts int32
}

// worsen raises the tally to a level. Of equally bad paths it keeps the first in path order, so
// that the cause is the same in every answer.
func (t *tally) worsen(l level, cause model.Path) {
	asBad := l == t.level && l != levelOK
	if l > t.level || asBad && cause.Compare(t.cause) < 0 {
		t.level, t.cause = l, cause
	}
}

func (t *tally) addContext(path model.Path, r role, l level) {
	t.worsen(l, path)
	if r != roleDevice && r != roleLink {
		return
	}
	switch l {
	case levelDown:
		t.down++
	case levelUnknown:
		t.unknown++
	}
}

func (t *tally) addAlert(a *alerts.Alert, at model.Path) {
	t.worsen(alertLevel(a), at)
	t.alerts++
}
