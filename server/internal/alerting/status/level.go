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

// roleOf returns the role of a context in a status. It also recognizes devices by their variables,
// because a mounted context may come from a driver that this node lacks.
func roleOf(s *model.Schema, declared model.Declarations) model.StatusRole {
	if s.VariableIndex(devices.VariableStateSince) >= 0 && s.VariableIndex(devices.VariablePolls) >= 0 {
		return model.ByDeviceState
	}
	if role := declared(s.Kind).Traits.Status; role != model.ByDeviceState {
		return role
	}
	return model.ByQuality // an export hides its state
}

// stateLevels has the states that are not ok. What was switched off on purpose is ok.
var stateLevels = map[model.StatusRole]map[string]level{
	model.ByDeviceState: {
		"": levelUnknown, devices.StateStarting: levelUnknown, devices.StateSuspended: levelUnknown,
		devices.StateNoResponse: levelDown, devices.StateFailed: levelDown, devices.StateMisconfigured: levelDown,
	},
	model.ByLinkState: {
		"": levelUnknown, "starting": levelUnknown, "partial": levelWarning, "withdrawn": levelWarning,
		"connecting": levelDown, "stalled": levelDown, "stale": levelDown, "refused": levelDown, "incomplete": levelDown,
	},
	model.ByServiceState: {
		"stale": levelUnknown, "failing": levelWarning, "incomplete": levelWarning, "failed": levelWarning, "stopped": levelWarning,
		"refused": levelWarning, "withdrawn": levelWarning, "loop": levelWarning, "connecting": levelWarning, "stalled": levelWarning,
	},
}

// levelOf is the status of one context, without its alerts.
func levelOf(r model.StatusRole, s *tree.Summary) level {
	if s.Unreachable != 0 || s.Outdated {
		return levelUnknown
	}
	if l := stateLevels[r][s.State]; l != levelOK || s.Worst.Level != model.Bad {
		return l
	}
	switch {
	case r == model.ByQuality && s.Worst.Reason == model.ReasonParent:
		return levelUnknown
	case r == model.ByQuality && s.Worst.Reason == model.ReasonNoReply:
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

func (t *tally) addContext(path model.Path, r model.StatusRole, l level) {
	t.worsen(l, path)
	if r != model.ByDeviceState && r != model.ByLinkState {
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
