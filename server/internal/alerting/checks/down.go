package checks

import (
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/tags"
)

// DeviceDown is a pseudo-check for the built-in definition of that name, so that an override can
// set the delay for some devices. The definition still decides everything else.
var DeviceDown = profiles.DeviceCheck{
	Name: "device-down", Variable: devices.VariableState, Critical: profiles.Level{When: "false"},
	Description: "The device has not answered for longer than the delay.",
}

// FailedPolls is an extra check of every device. It fails while good and failed polls alternate, which
// DeviceDown does not notice. The engine evaluates it.
var FailedPolls = profiles.DeviceCheck{
	Name: "failed-polls", Variable: devices.VariableState, Unit: "%", Warning: profiles.At(10), Delay: 5 * time.Minute, Transient: "true",
	Message:     "{device} works only some of the time: {measure} % of its recent polls have failed",
	Description: "Polls keep failing, with good ones between them. Look for overload, a poor line, or a broken server behind a load balancer.",
}

// availabilityAlias is what `banyan add` calls DeviceDown. The functions set and unset accept that
// name too.
const availabilityAlias = "availability"

// DownRule returns DeviceDown with the overrides that select a device, or nil if none sets a delay.
func (s *Service) DownRule(path model.Path) *rule.Rule {
	s.mu.Lock()
	defer s.mu.Unlock()
	overrides := s.byCheck[DeviceDown.Name]
	if len(overrides) == 0 {
		return nil
	}
	d := s.deviceAt(path)
	if d == nil || hasOwnDeviceDown(d.declared) {
		return nil // the overrides are for its profile's check of the same name
	}

	tagsOf := sync.OnceValue(func() model.Tags { return tags.NewNodeReader(s.cfg.Tree).At(path) })
	var applied []*rule.Override
	for _, o := range overrides {
		if !o.Delay.IsNone() && s.selects(o, d, path, tagsOf) {
			applied = append(applied, &rule.Override{Name: o.Name, Delay: o.Delay})
		}
	}
	if len(applied) == 0 {
		return nil
	}
	return rule.New(s.deviceDown, d.path, applied)
}

func hasOwnDeviceDown(declared []profiles.DeviceCheck) bool {
	return slices.ContainsFunc(declared, func(c profiles.DeviceCheck) bool { return c.Name == DeviceDown.Name })
}

// DownRulesChanged reports whether DownRule may answer differently since the previous call.
func (s *Service) DownRulesChanged() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := s.downChanged
	s.downChanged = false
	return changed
}

// validateDeviceDown refuses an override of DeviceDown that sets anything but the delay.
func (o *override) validateDeviceDown() error {
	others := []model.Value{o.Warning, o.Critical, o.Hysteresis, o.Enabled}
	if o.Severity != 0 || slices.ContainsFunc(others, func(v model.Value) bool { return !v.IsNone() }) {
		return invalid.Setting(settingCheck, "to stop watching a device, disable it", "only the delay of %s can be overridden", DeviceDown.Name)
	}
	return nil
}
