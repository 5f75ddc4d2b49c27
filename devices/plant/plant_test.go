package plant

import (
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestDriver(t *testing.T) { devicetest.Run(t, Driver{}) }

// latest keeps the last value of each variable.
type latest struct {
	devicetest.Recorder
	values map[int]model.Value
}

func (l *latest) Publish(updates []devices.Update) {
	for _, u := range updates {
		l.values[u.Variable] = u.Value
	}
}

// Alerts of the demo are raised and cleared by these ranges, whatever the seed and the time of day.
func TestPastStaysInItsRanges(t *testing.T) {
	var times []time.Time
	for i := range 24 * 60 {
		times = append(times, time.Unix(1_800_000_000+60*int64(i), 0))
	}
	faulty := func(at time.Time) bool { return at.Unix()%3600 == 1800 }
	for seed := range int64(50) {
		for _, c := range []struct {
			of, variable   string
			normal, faulty float64
		}{{"pump", "bearing_temperature", 65, 90}, {"meter", "power", 350, 430}} {
			past, err := Past(devices.Settings{"type": model.String(c.of), "seed": model.Int64(seed)}, times, faulty)
			if err != nil || len(past[c.variable]) != len(times) {
				t.Fatalf("%s: %d values, %v", c.of, len(past[c.variable]), err)
			}
			for i, v := range past[c.variable] {
				if faulty(times[i]) && v.Float64() < c.faulty || !faulty(times[i]) && v.Float64() > c.normal {
					t.Fatalf("%s with seed %d has %s at %s", c.of, seed, v, times[i])
				}
			}
		}
	}
}

func TestFaultOverheatsAPumpAndFades(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, err := Driver{}.Open(devices.Settings{"type": model.String("pump"), "seed": model.Int64(3)})
		if err != nil {
			t.Fatal(err)
		}
		seen := &latest{values: map[int]model.Value{}}
		bearingAfter := func(wait time.Duration) float64 {
			<-time.After(wait)
			if err := d.Poll(t.Context(), seen); err != nil {
				t.Fatal(err)
			}
			return seen.values[2].Float64()
		}
		call := func(function int) {
			if _, err := d.Call(t.Context(), function, []model.Argument{{Name: "for", Value: model.Duration(20 * time.Second)}}, seen); err != nil {
				t.Fatal(err)
			}
		}
		before := bearingAfter(0)
		call(functionFault)
		during, after := bearingAfter(10*time.Second), bearingAfter(time.Minute)
		if before > 65 || during < 90 || after > 65 {
			t.Errorf("the bearing had %v, %v and %v °C", before, during, after)
		}
		if err := d.Write(t.Context(), 4, model.Float64(101), seen); model.KindOf(err) != model.KindInvalid {
			t.Errorf("a speed of 101 %%: %v", err)
		}
		call(functionDisconnect)
		if err := d.Poll(t.Context(), seen); model.KindOf(err) != model.KindUnavailable {
			t.Errorf("a poll while disconnected: %v", err)
		}
	})
}
