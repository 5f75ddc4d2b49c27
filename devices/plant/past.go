package plant

import (
	"time"

	"banyan/devices"
	"banyan/model"
)

// Past simulates a device that is configured with settings at ascending times, for a history that
// its live values continue. It returns each variable's values by name. faulty says when the
// equipment had a fault.
func Past(settings devices.Settings, times []time.Time, faulty func(time.Time) bool) (map[string][]model.Value, error) {
	opened, err := Driver{}.Open(settings)
	if err != nil {
		return nil, err
	}
	d := opened.(*device)
	past := map[string][]model.Value{}
	for _, at := range times {
		if faulty(at) {
			d.faultUntil = at.Add(time.Nanosecond)
		}
		d.advance(at)
		for i, v := range d.values() {
			name := d.equipment.variables[i].Name
			past[name] = append(past[name], v)
		}
	}
	return past, nil
}
