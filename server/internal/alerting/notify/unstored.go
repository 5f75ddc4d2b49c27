package notify

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
)

// storedAgainAfter outlasts a disk that is freed and filled again.
const storedAgainAfter = 30 * time.Second

var notStoredPath = model.MustPath("/alerts/" + builtin.NotStored)

// unstored is the alert that this node cannot store alerts. It exists only in memory, and only for
// the routes: the top node has no tier above that could raise it.
type unstored struct {
	alert  *alerts.Alert // nil while alerts are stored
	lastAt time.Time     // when storing last failed
}

// reportUnstored raises and clears that alert.
func (d *dispatcher) reportUnstored(now time.Time) {
	failing := d.cfg.Alerts.CannotStore()
	if failing {
		d.unstored.lastAt = now
	}

	switch open := d.unstored.alert; {
	case open == nil && failing:
		if a, wanted := d.newUnstoredAlert(model.TimeOf(now)); wanted {
			d.unstored.alert = a
			d.apply([]alerts.Change{{After: a}})
		}
	case open != nil && now.Sub(d.unstored.lastAt).Abs() >= storedAgainAfter:
		ended := *open
		ended.Active = false
		ended.ClearedAt = model.TimeOf(now)
		ended.Serial++
		d.unstored.alert = nil
		d.apply([]alerts.Change{{After: &ended, Closed: true}})
	}
}

// newUnstoredAlert builds that alert. It also reports whether to raise it: the definition is
// enabled, and no maintenance window covers the node.
func (s *Service) newUnstoredAlert(now model.Time) (*alerts.Alert, bool) {
	a := &alerts.Alert{
		ID: lifecycle.NewID(now), Path: controller.SystemPath, Definition: notStoredPath, Node: s.cfg.Name, Label: s.cfg.Name,
		Context:  lifecycle.ContextPath(notStoredPath, controller.SystemPath, "own"),
		Severity: model.SeverityCritical, Since: now, Updated: now, Serial: uint64(now), Count: 1, Active: true,
		Message:     s.cfg.Name + " cannot store alerts: check its disk",
		Description: "Faults there raise no alert until this is fixed, and nothing can be acknowledged. Its disk is full or hangs. Run banyan doctor there.",
	}
	definition, there := s.cfg.Tree.Lookup(notStoredPath)
	disabled := there && definition.SettingNamed(settingEnabled).Equal(model.Bool(false))
	return a, !disabled && !s.cfg.Alerts.WouldSilence(a)
}
