package devicehub

import (
	"context"

	"banyan/devices"
	"banyan/model"
)

// Alarms turns the alarms that devices report into alerts.
type Alarms interface {
	// Report is devices.AlarmSink's ReportAlarms for one device.
	Report(ctx context.Context, device model.ContextID, alarms []devices.Alarm, complete bool) error
	// Forget marks a device's reports as out of date, because it restarts or is gone. It must not block.
	Forget(device model.ContextID)
}

var _ devices.AlarmSink = (*deviceSink)(nil)

// ReportAlarms implements devices.AlarmSink.
func (p *deviceSink) ReportAlarms(ctx context.Context, alarms []devices.Alarm, complete bool) error {
	return p.hub.Alarms.Report(ctx, p.id, alarms, complete)
}
