package failovergaps

import (
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/moduletest"
)

func start(t *testing.T) *service {
	n := moduletest.Start(t, func(*moduletest.Node) []controller.Module { return nil })
	return &service{env: n.Env, log: n.Logs.All[model.LogEvent], began: time.Now()}
}

func TestJumpOfTheClockMarksTheTimeBeforeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t)
		time.Sleep(time.Hour)
		s.markJump(t.Context(), time.Time{}, time.Time{})
		for _, jump := range []time.Duration{2 * time.Minute, -2 * time.Minute, 24 * time.Hour} {
			time.Sleep(time.Second)
			now := time.Now()
			s.markJump(t.Context(), now.Add(-jump), now)
			s.markJump(t.Context(), now.Add(-jump), now)
		}

		got := s.log.Outages()
		for i, want := range []time.Duration{2 * time.Minute, 2 * time.Minute, time.Hour + 8*time.Second} {
			if len(got) != 3 || got[i].IsOfReceiver() || time.Duration(got[i].Until-got[i].From) != want {
				t.Fatalf("the outages are %+v", got)
			}
		}
	})
}

func TestGapBeginsWhenTheNodeWasLastKnownToListen(t *testing.T) {
	s := start(t)
	const minute = model.Time(time.Minute)
	at := model.TimeOf(time.Now().Truncate(time.Second))
	running := binary.BigEndian.AppendUint64(nil, uint64(at))
	stopped := append(running[:8:8], 0)
	for name, c := range map[string]struct {
		mark            []byte
		lastEvent, want model.Time
		reason          string
	}{
		"a stop":                {stopped, at + minute/20, at, eventrecorder.ReasonRestart},
		"a crash when idle":     {running, at - minute, at, eventrecorder.ReasonCrash},
		"a crash when busy":     {running, at + 5*minute, at + 5*minute, eventrecorder.ReasonCrash},
		"an upgrade":            {nil, at, at, eventrecorder.ReasonRestart},
		"a rollback in between": {stopped, at + 90*minute, at + 90*minute, eventrecorder.ReasonRestart},
	} {
		s.log.Before = model.EventKeyAt(c.lastEvent)
		if since, reason := s.lastListened(c.mark); since != c.want || reason != c.reason {
			t.Errorf("%s: since %s, for a %s", name, since, reason)
		}
	}
}
