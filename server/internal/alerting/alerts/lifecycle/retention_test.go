package lifecycle

import (
	"testing"
	"time"

	"banyan/model"
)

func TestRecordTellsOfEarlierRecoveries(t *testing.T) {
	r := newRig(Policy{})
	r.play(t, "high")
	withdrawn := *r.Record
	r.wait(time.Minute)
	r.Retire(r.step(), "its definition was disabled")

	r.play(t, "1m high")
	cleared := *r.Record
	r.play(t, "1m low 1h high 1m low 1h high 1m low 1h high")
	if end, known := r.Record.EndOfEarlier(cleared.ID); !known || end.Withdrawn || end.ID != cleared.ID {
		t.Errorf("the one that cleared: %+v, %v", end, known)
	}
	for _, other := range []*Record{&withdrawn, r.Record} {
		if end, known := r.Record.EndOfEarlier(other.ID); known {
			t.Errorf("%s has not cleared: %+v", other.ID, end)
		}
	}
}

func TestRecoveryOutlastsLaterWithdrawals(t *testing.T) {
	r := newRig(Policy{})
	var cleared, withdrawn []string
	for range maxInterrupted + 1 {
		r.play(t, "1h high")
		cleared = append(cleared, r.Record.ID)
		r.play(t, "1m low")
		for range 2 {
			r.play(t, "1h high 1m")
			withdrawn = append(withdrawn, r.Record.ID)
			r.Retire(r.step(), "its definition was disabled")
		}
	}

	for i, id := range cleared {
		if _, known := r.Record.EndOfEarlier(id); known != (i > 0) {
			t.Errorf("the recovery %d is known: %v", i, known)
		}
	}
	for _, id := range withdrawn {
		if end, known := r.Record.EndOfEarlier(id); known {
			t.Errorf("%s has not cleared: %+v", id, end)
		}
	}
	if !r.Record.TellsOfRecovery(r.now) {
		t.Error("it is not retained")
	}
}

func TestRecoveryIsRetainedForTwoWeeks(t *testing.T) {
	r := newRig(Policy{})
	r.play(t, "high 1m low 335h")
	if !r.Record.TellsOfRecovery(r.now) {
		t.Error("it is not retained")
	}
	r.wait(time.Hour)
	if r.Record.TellsOfRecovery(r.now) {
		t.Error("it is still retained")
	}
}

func TestShortAlertsMakeRoomFirst(t *testing.T) {
	const now = model.Time(100 * time.Hour)
	ended := func(ago, lasted time.Duration) *Record {
		at := after(now, -ago)
		return &Record{Occurrence: Occurrence{Since: after(at, -lasted)}, Status: Status{ClearedAt: at, ClosedAt: at}}
	}
	closed := []*Record{ended(48*time.Hour, 24*time.Hour)}
	for range MaxRetained + 4 {
		closed = append(closed, ended(time.Hour, time.Minute))
	}

	long := closed[0]
	surplus := Surplus(closed, func(r *Record) *Record { return r }, now)
	if len(surplus) != 5 {
		t.Fatalf("%d are surplus", len(surplus))
	}
	for _, r := range surplus {
		if r == long {
			t.Error("the alert that was active for a day is dropped")
		}
	}
}
