package devicealarms

import (
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

func TestRefusedAcknowledgementIsRepeated(t *testing.T) {
	now := time.Now()
	s := &Service{reported: map[model.ContextID]map[string]bool{{}: {"belt": true}}}
	s.Now = func() time.Time { return now }

	const awaiting = uint8(devices.AwaitingAlarm)
	for name, change := range map[string]func(*lifecycle.Record){
		"due":               func(*lifecycle.Record) {},
		"just tried":        func(r *lifecycle.Record) { r.Alarm.Answer.Tried = model.TimeOf(now.Add(-time.Minute)) },
		"accepted":          func(r *lifecycle.Record) { r.Alarm.Answer.Refused = false },
		"no longer awaited": func(r *lifecycle.Record) { r.Alarm.Awaiting = 0 },
		"taken back":        func(r *lifecycle.Record) { r.AcknowledgedBy, r.AcknowledgedAt = "", 0 },
	} {
		answer := lifecycle.Answer{To: awaiting, Given: 1, Refused: true, Tried: model.TimeOf(now.Add(-refusedPause))}
		r := &lifecycle.Record{
			Handling: lifecycle.Handling{AcknowledgedBy: "operator@hq", AcknowledgedAt: 1},
			Alarm:    lifecycle.Alarm{Key: "belt", Listed: true, Awaiting: awaiting, Answer: answer},
		}
		change(r)
		if s.isDue(r) != (name == "due") {
			t.Errorf("%s: due is %t", name, s.isDue(r))
		}
	}
}
