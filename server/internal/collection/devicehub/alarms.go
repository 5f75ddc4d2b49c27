package devicehub

import (
	"context"

	"banyan/devices"
	"banyan/model"
)

// Alarms is what makes alerts of the alarms that devices report.
type Alarms interface {
	// Report is devices.AlarmSink's ReportAlarms for one device.
	Report(ctx context.Context, device model.ContextID, alarms []devices.Alarm, complete bool) error
	// Forget says that a device's reports are out of date, because it restarts or is gone. It must not block.
	Forget(device model.ContextID)
}

var _ devices.AlarmSink = (*deviceSink)(nil)

// ReportAlarms implements devices.AlarmSink.
func (p *deviceSink) ReportAlarms(ctx context.Context, alarms []devices.Alarm, complete bool) error {
	return p.hub.Alarms.Report(ctx, p.id, alarms, complete)
}
