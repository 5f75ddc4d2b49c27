package devicehub

import (
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/tree"
)

// checksOfRow returns the checks of the device to which a row belongs.
func (h *Hub) checksOfRow(row *tree.Context) (checks []profiles.DeviceCheck, known bool) {
	device, exists := h.deviceAbove(row)
	if !exists {
		return nil, false
	}
	return h.Manager.Checks(device.ID)
}

// addForecast adds a disk's days until full to the batch that has its reading.
func (s *sinkSlots) addForecast(batch *tree.Batch, used model.Sample) {
	if days, known := s.disk.Forecast(used); known {
		batch.Add(s.run.First+tree.Slot(s.disk.Days), days)
	}
}

// publishForecast publishes a disk's first forecast, which would otherwise wait for the next poll.
func (p *contextSink) publishForecast(used model.Address) {
	p.order.Lock()
	defer p.order.Unlock()
	s := p.slots.Load()
	reading, exists := p.hub.tree.Read(used)
	isDisk := s != nil && s.disk != nil && s.path == used.Path
	if !exists || !isDisk {
		return
	}

	var batch tree.Batch
	s.addForecast(&batch, reading.Sample)
	if len(batch.Slots) > 0 {
		p.hub.tree.Publish(&batch)
	}
}
