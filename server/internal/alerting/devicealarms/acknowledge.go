package devicealarms

import (
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/router"
)

// eventRefused is the name of the entry in the alert log for an acknowledgement that a device refuses.
const eventRefused = "acknowledgement_refused"

var retries = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// refusedPause is the time between retries of an acknowledgement that a device has refused but
// still awaits.
const refusedPause = 5 * time.Minute

// temporary lists the kinds of errors that do not count as a refusal.
var temporary = []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindCanceled, model.KindExhausted, model.KindUnknownFate}

// isDue reports whether an acknowledgement is to be sent now. A driver that has not reported the alarm
// since it started might answer that nothing is awaited.
func (s *Service) isDue(r *lifecycle.Record) bool {
	again := wasRefused(r) && time.Duration(model.TimeOf(s.Now())-r.Alarm.Answer.Tried).Abs() >= refusedPause
	return (owesAcknowledgement(r) || again) && s.isReported(&r.Alarm)
}

// sendAll sends a device its acknowledgements, one at a time, until none is due.
func (s *Service) sendAll(ctx context.Context, device model.ContextID) {
	for failures := 1; ; failures++ {
		var due []lifecycle.Record
		_ = s.Alerts.EditAlarms(ctx, func(x *alerts.AlarmEditor) error { // it only reads
			for _, alert := range x.Of(device) {
				if s.isDue(alert.Record()) {
					due = append(due, *alert.Record())
				}
			}
			return nil
		})

		failed := false
		for i := range due {
			if err := s.send(ctx, &due[i]); err != nil {
				s.Log.Debug("an acknowledgement will be sent again", "path", due[i].Path, "error", err)
				failed = true
			}
		}
		if !failed || !retries.Wait(ctx, failures) {
			return
		}
	}
}

// send sends one acknowledgement and records the device's answer. After an error it is to be sent again.
func (s *Service) send(ctx context.Context, r *lifecycle.Record) error {
	refusal := s.Devices.Manager.Acknowledge(ctx, r.Alarm.Device, r.Alarm.Key, r.Alarm.Occurrence, r.AcknowledgedBy)
	if refusal != nil && slices.Contains(temporary, model.KindOf(refusal)) {
		return refusal
	}
	if refusal != nil && !s.isReported(&r.Alarm) { // the alarm or its device has gone meanwhile
		return nil
	}

	what := "the acknowledgement"
	if devices.Awaiting(r.Alarm.Awaiting) == devices.AwaitingReturn {
		what += " of the return to normal"
	}
	text := "the device has accepted " + what
	isNews := refusal == nil || !wasRefused(r)
	if refusal != nil && isNews {
		text = lifecycle.Shorten("the device has refused "+what+": "+router.ReasonOf(refusal), lifecycle.MaxValueBytes)
		if err := s.logRefusal(ctx, r, text); err != nil {
			return err
		}
	}

	return s.Alerts.EditAlarms(ctx, func(x *alerts.AlarmEditor) error {
		for _, alert := range x.Of(r.Alarm.Device) {
			now := alert.Record()
			driverRestarted := now.Alarm.Listed && !s.isReported(&now.Alarm) // see isDue
			if now.ID != r.ID || driverRestarted {
				continue
			}
			alert.Change(func(m *lifecycle.Machine, step lifecycle.Step) {
				m.Record.Alarm.Answer = lifecycle.Answer{To: r.Alarm.Awaiting, Given: r.AcknowledgedAt, Refused: refusal != nil, Tried: model.TimeOf(s.Now())}
				if isNews {
					m.Record.Note(step, lifecycle.Entry{Kind: lifecycle.ActionRun, Text: text})
				}
			})
		}
		return nil
	})
}

// logRefusal writes a refusal to the alert log, since nobody reads the timeline of an alert that
// they have already dealt with.
func (s *Service) logRefusal(ctx context.Context, r *lifecycle.Record, text string) error {
	about := r.Subject
	if len(s.Tree.ByID(about)) == 0 { // the reason might name an object that is hidden from the device's readers
		about = r.Alarm.Device
		text = "the device has refused an acknowledgement"
	}
	event := model.Event{Time: model.TimeOf(s.Now()), Name: eventRefused, Severity: model.SeverityWarning, Message: text}
	return s.Logs.All[model.LogAlert].Record(ctx, about, []model.Event{event}, nil)
}
