package mapping

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestBacklogGoesToHistory(t *testing.T) {
	in, now := devicetest.Profile(t, check, "kind: test\noptions: {time: $.at}\npoints:\n  t: {path: $.t}\n"), time.Now()
	v, _ := NewView(in, base, "p", time.Hour)
	r := devicetest.NewRecorder(v.Shape())
	send := func(minutes ...int) error {
		var body strings.Builder
		for _, m := range minutes {
			fmt.Fprintf(&body, `{"at":%d,"t":%d}`, now.Add(-time.Duration(m)*time.Minute).UnixMilli(), m)
		}
		_, err := v.TakeRequest(r, "k", []byte(body.String()), nil)
		return err
	}
	if err := send(200, 100); err != nil {
		t.Fatal(err)
	}
	devicetest.Await(t, r, "t 100 uncertain/stale")
	if err := send(30, 20, -5, -9); model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), "object 3 of 4: the time ") ||
		!strings.Contains(err.Error(), "in the future") || !strings.Contains(err.Error(), "2 objects have problems") {
		t.Errorf("got %v", err)
	}
	v, _ = NewView(in, base, "p", time.Hour) // a restart does not make an older reading the newest
	if err := send(25); err != nil {
		t.Fatal(err)
	}
	devicetest.Await(t, r, "t 20 good")
	const want = "100 good outdated 100m, 200 good superseded 200m, 20 good current 20m, 30 good superseded 30m, 25 good superseded 25m"
	if got := r.History("t", now); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAnArrayOfTimedObjectsIsABacklog(t *testing.T) {
	now := time.Now()
	payload := fmt.Appendf(nil, `[{"at":%d,"t":30},{"at":%d,"t":10}]`, now.Add(-30*time.Minute).UnixMilli(), now.Add(-10*time.Minute).UnixMilli())
	for root, want := range map[string]string{"$": "10 good current 10m, 30 good superseded 30m", "$[0]": "30 good current 30m"} {
		in := devicetest.Profile(t, check, fmt.Sprintf("kind: test\noptions: {time: '%s.at'}\npoints:\n  t: {path: '%[1]s.t'}\n", root))
		v, _ := NewView(in, base, "p", time.Hour)
		r := devicetest.NewRecorder(v.Shape())
		if _, err := v.TakeRequest(r, "k", payload, nil); err != nil || r.History("t", now) != want {
			t.Errorf("%s: got %s, %v, want %s", root, r.History("t", now), err, want)
		}
	}
}

func TestAReadingAheadOfTheClockKeepsItsTime(t *testing.T) {
	in, now := devicetest.Profile(t, check, "kind: test\noptions: {time: $.at}\npoints:\n  t: {path: $.t}\n"), model.TimeOf(time.Now())
	v, _ := NewView(in, base, "p", time.Hour)
	r, last := devicetest.NewRecorder(v.Shape()), devices.Update{}
	for _, c := range []struct {
		ahead time.Duration
		want  devices.Standing
	}{{40 * time.Second, devices.Current}, {20 * time.Second, devices.Superseded}, {-time.Second, devices.Superseded}, {40 * time.Second, devices.Current}} {
		at := now + model.Time(c.ahead)
		when, err := When{}.Own(at, now)
		if got := when.Advance(r, &last, devices.Update{}, time.Hour, now); err != nil || !got.Timed || got.Source != at || got.Standing != c.want {
			t.Errorf("%s ahead: got %+v, %v", c.ahead, got, err)
		}
	}
	if got := (When{At: now}).Advance(r, &last, devices.Update{}, time.Hour, now); got.Standing != devices.Current {
		t.Errorf("a reading without a time is %v", got.Standing)
	}
}

func TestOldReadingWithoutExpiry(t *testing.T) {
	for complete, want := range map[bool]string{false: "k:t 1 uncertain/stale", true: "k:t 1 good"} {
		v, _ := NewView(nil, base, "", 0)
		r := devicetest.NewRecorder(base)
		m := Message{Key: "k", Payload: []byte(`{"t":1}`), At: model.TimeOf(time.Now().Add(-time.Hour)), Timed: true, Complete: complete}
		if err := v.Take(r, m); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, r, want)
	}
}
