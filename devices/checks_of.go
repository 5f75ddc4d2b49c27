package devices

import (
	"banyan/devices/profiles"
	"banyan/model"
)

// Checks returns the checks of a device; see Checked. A device that does not implement Checked has
// none. known is also false for a device that is not running.
func (m *Manager) Checks(id model.ContextID) (checks []profiles.DeviceCheck, known bool) {
	m.mu.Lock()
	l := m.instances[id]
	m.mu.Unlock()
	if l == nil {
		return nil, false
	}
	l.mu.Lock()
	device := l.device
	l.mu.Unlock()
	if checked, has := device.(Checked); has {
		return checked.Checks()
	}
	return nil, device != nil
}
