package message

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
)

// worstOf returns the alert that a title should begin with, or nil. Of equals it returns the first.
func worstOf(alerts []*Alert) *Alert {
	if len(alerts) == 0 {
		return nil
	}
	return slices.MinFunc(alerts, func(a, b *Alert) int {
		return cmp.Or(
			lastIf(IsEnd(a.Event), IsEnd(b.Event)),
			lastIf(a.Drill(), b.Drill()),
			lastIf(!a.isEquipmentFault(), !b.isEquipmentFault()),
			cmp.Compare(b.Level(), a.Level()),
			lastIf(a.isSelfMonitoring(), b.isSelfMonitoring()),
			lastIf(a.Unknown, b.Unknown),
			lastIf(a.AcknowledgedBy != "", b.AcknowledgedBy != ""),
		)
	})
}

// lastIf is a comparison that sorts true after false.
func lastIf(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// isEquipmentFault reports whether an alert is an error or worse on monitored equipment. These rank
// before even critical alerts about Banyan itself.
func (a *Alert) isEquipmentFault() bool {
	return a.Level() >= model.SeverityError && !a.isSelfMonitoring()
}

// ofEquipment are the built-in definitions that stand for equipment although their subject is no device.
var ofEquipment = []string{"link-down", "alert-log", builtin.BlindLimit, builtin.External, builtin.IncidentWaiting}

// isSelfMonitoring reports whether an alert is about Banyan itself, such as a channel or a backup.
func (a *Alert) isSelfMonitoring() bool {
	name := a.builtinName()
	return name != "" && !slices.Contains(ofEquipment, name) && !strings.Contains(a.Path, "/devices/")
}

// builtinName returns the name of the alert's definition if that is built in, and else "".
func (a *Alert) builtinName() string {
	folder, name := path.Split(a.Definition)
	if path.Base(folder) != "alerts" || builtin.Definitions[name] == nil {
		return ""
	}
	return name
	// tagOf returns the title's tag for some open alerts: their highest severity, with "acknowledged"
	// added if all are.
}

// tagOf gives the highest severity of some open alerts, and says if none of them waits for anybody.
func tagOf(open []*Alert) string {
	highest := slices.MinFunc(open, Compare).Severity
	if slices.ContainsFunc(open, func(a *Alert) bool { return a.AcknowledgedBy == "" }) {
		return highest
	}
	return highest + ", acknowledged"
}
