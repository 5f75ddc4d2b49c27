package devicetest

import (
	"context"
	"slices"

	"banyan/devices"
)

// ReportAlarms records a device's alarms.
func (r *Recorder) ReportAlarms(_ context.Context, alarms []devices.Alarm, complete bool) error {
	defer r.lock()()
	if r.refuse != nil {
		return r.refuse
	}

	r.alarms = slices.DeleteFunc(r.alarms, func(old devices.Alarm) bool {
		return complete || slices.ContainsFunc(alarms, func(a devices.Alarm) bool { return a.Key == old.Key })
	})
	r.alarms = append(r.alarms, alarms...)
	return nil
}

// Alarms returns the alarms that a node would know of.
func (r *Recorder) Alarms() []devices.Alarm {
	defer r.lock()()
	return slices.Clone(r.alarms)
}

// Obligations returns the obligations that were saved last.
func (r *Recorder) Obligations(context.Context) (devices.Obligations, error) {
	defer r.lock()()
	return r.obligations, nil
}

// SaveObligations records a device's obligations, unless Refuse was called.
func (r *Recorder) SaveObligations(_ context.Context, o devices.Obligations) error {
	defer r.lock()()
	if r.refuse == nil {
		r.obligations = o
	}
	return r.refuse
}
