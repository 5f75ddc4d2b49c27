package devicehub

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// ProfilesChanged restarts the devices whose settings name one of these profiles. It does not wait,
// but later calls and writes reach the restarted device, and a device that is created later is not
// restarted. A driver that chooses profiles by itself notices changes at its next poll.
func (h *Hub) ProfilesChanged(names []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changedProfiles = append(h.changedProfiles, names...)
	h.requestReconcile()
}

// checkSettings validates a device against the profiles of a view, which the same batch may have changed.
func (h *Hub) checkSettings(view controller.View, kind string, settings devices.Settings) error {
	if h.driversWith == nil {
		return h.Manager.Check(kind, settings)
	}
	pending := h.profilesIn(view)
	if pending == h.profiles {
		return h.Manager.Check(kind, settings)
	}

	options := h.options
	options.Drivers = slices.DeleteFunc(h.driversWith(pending), func(d devices.Driver) bool { return d.Schema().Kind != kind })
	trial, err := devices.New(options) // it is never run
	if err != nil {
		return err
	}
	return trial.Check(kind, settings)
}

// devicesNaming returns the devices that were started with one of these profiles. The caller holds
// running.
func (h *Hub) devicesNaming(names []string) map[model.ContextID]bool {
	if len(names) == 0 {
		return nil
	}

	found := map[model.ContextID]bool{}
	for id, spec := range h.specs {
		if namesProfile(spec.Settings[devices.SettingProfile].Text(), names) {
			found[id] = true
		}
	}
	return found
}

// namesProfile reports whether a profile setting, a list separated by commas, has one of the names.
func namesProfile(setting string, names []string) bool {
	return slices.ContainsFunc(strings.Split(setting, ","), func(name string) bool { return slices.Contains(names, strings.TrimSpace(name)) })
}
