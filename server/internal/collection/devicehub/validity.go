package devicehub

import (
	"time"

	"banyan/devices"
	"banyan/model"
)

// validator is a driver whose devices cannot be polled, and that knows how long a value stays valid.
type validator interface {
	Validity(s devices.Settings, variable string, source model.Time) time.Duration
}

// AwaitsReport reports whether a value is stale only because its device or its node has restarted: it was
// pushed, and its sender's next report is not overdue at a time. The device may be a mounted one.
func (h *Hub) AwaitsReport(at model.Address, now model.Time) bool {
	reading, _ := h.tree.Read(at)
	if reading.Sample.Quality != model.QualityStale || reading.Sample.Value.IsNone() {
		return false
	}

	for _, path := range []model.Path{at.Path, at.Path.Parent()} { // discovered values are in a child
		device, exists := h.tree.Lookup(path)
		if !exists {
			break
		}
		if v, ok := h.driver(device.Schema.Kind).(validator); ok {
			settings := devices.Settings{}
			for i, s := range device.Schema.Settings {
				settings[s.Name] = device.Setting(i)
			}
			source := reading.Sample.Source
			return time.Duration(max(now-source, 0)) < v.Validity(settings, at.Name, source)
		}
	}
	return false
}
