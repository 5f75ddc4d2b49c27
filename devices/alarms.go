package devices

import (
	"context"

	"banyan/model"
)

// Awaiting says which acknowledgement a device is waiting for.
type Awaiting uint8

// The acknowledgements.
const (
	AwaitingNone   Awaiting = iota // it was given, or the device requires none
	AwaitingAlarm                  // of the alarm itself
	AwaitingReturn                 // only of its return to normal
)

// Alarm is a condition that a device has detected itself. The node raises an alert for it.
type Alarm struct {
	Key        string // unique within the device, and the same after a restart
	Child      string // segment of the child that the alarm concerns; empty for the device itself
	Occurrence string // differs each time that the device raises the alarm; empty if unknown
	Active     bool   // false for an alarm that has ended but still awaits an acknowledgement
	Awaiting   Awaiting
	Severity   model.Severity
	Message    string
	// Watched applies to an alarm of the device itself. It is the segment of a child, or AnyChild.
	// The alarm is hidden from readers who may not see that child.
	Watched string
	// Announced means that Awaiting comes from a notification, and was not read from the device's
	// state. Some devices ask for an acknowledgement although their state always says that they have
	// one. So an announced request counts as acknowledged at the device only if that is announced too.
	Announced bool
}

// AnyChild stands for an unknown child in Alarm.Watched. The alarm is hidden if any child is.
const AnyChild = "*"

// AlarmSink is a device's own Publisher if the node can raise alerts.
type AlarmSink interface {
	// ReportAlarms synchronizes the device's alerts with its alarms, and returns when that is stored.
	// If the list is complete, alarms that are not in it have ended. Repeating a report is cheap.
	ReportAlarms(ctx context.Context, alarms []Alarm, complete bool) error
}

// ReportAlarms calls a publisher's ReportAlarms, if it has one.
func ReportAlarms(ctx context.Context, p Publisher, alarms []Alarm, complete bool) error {
	if sink, ok := p.(AlarmSink); ok {
		return sink.ReportAlarms(ctx, alarms, complete)
	}
	return nil
}

func (g *guardedPublisher) ReportAlarms(ctx context.Context, alarms []Alarm, complete bool) error {
	if err := g.checkOpen("alarms"); err != nil {
		return err
	}
	return ReportAlarms(ctx, g.to, alarms, complete)
}

// Acknowledger is a device whose alarms can be acknowledged.
type Acknowledger interface {
	Device

	// Acknowledge acknowledges an occurrence on behalf of a user. It returns nil if the device no
	// longer awaits an acknowledgement. An error of kind unavailable or timeout does not mean that
	// the device refused. It may block until a running ReportAlarms returns.
	Acknowledge(ctx context.Context, key, occurrence, by string) error
}

// Acknowledge acknowledges an alarm in a device.
func (m *Manager) Acknowledge(ctx context.Context, id model.ContextID, key, occurrence, by string) error {
	l, err := m.instance(id)
	if err != nil {
		return err
	}
	return l.execute(ctx, target{name: "acknowledge " + key}, true, func(ctx context.Context, d Device, _ Publisher) error {
		acknowledger, able := d.(Acknowledger)
		if !able {
			return model.Errorf(model.KindUnsupported, "a %s device has no alarms to acknowledge", l.kind.name)
		}
		return acknowledger.Acknowledge(ctx, key, occurrence, by)
	})
}
