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
