package devices_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// TestRowsKeepTheirSegmentsAcrossRestarts: names that sanitise alike do not swap contexts.
func TestRowsKeepTheirSegmentsAcrossRestarts(t *testing.T) {
	record := devicetest.NewRecorder(devices.FolderSchema)
	for _, names := range [][]string{{"厨房", "车库"}, {"车库", "厨房"}, {"阁楼", "车库", "厨房"}} {
		var list []devices.Row
		for _, name := range names {
			list = append(list, devices.Row{Name: name, Schema: devices.FolderSchema})
		}
		rows := devices.Rows{Segment: "rooms", Label: "Rooms"}
		if _, err := rows.Place(record, list); err != nil {
			t.Fatal(err)
		}
		if label := record.At("rooms", "unnamed").Label(); label != "厨房" {
			t.Errorf("after %v the first segment belongs to %s", names, label)
		}
	}
}

type subscriber struct{ streamer }

func (subscriber) Subscribes() {}

// TestSubscribedValuesAreStaleAfterNewSettings checks that subscribed values go stale on a restart,
// since the new instance neither refreshes nor expires them.
func TestSubscribedValuesAreStaleAfterNewSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := run(t, devices.Config{Random: devicesRandom()})
		before, after := n.driver.device("before"), n.driver.device("after")
		before.subscribes, after.subscribes = true, true
		before.onStream = func(_ context.Context, p devices.Publisher) error {
			p.Publish([]devices.Update{{Variable: 1, Value: model.Int64(7), Source: 1}})
			return nil
		}
		after.onStream = func(context.Context, devices.Publisher) error { return nil }
		for _, c := range []struct {
			name string
			want model.Quality
		}{{"before", model.QualityGood}, {"after", model.QualityStale}} {
			n.want(spec(1, c.name, time.Second))
			pass(5 * time.Second)
			if u := n.records[1].Named("target"); u.Value.Int64() != 7 || u.Quality != c.want || n.records[1].Named("state").Quality != model.QualityGood {
				t.Errorf("%s: %v %s", c.name, u.Value, u.Quality)
			}
		}
		if err := n.stop(); err != nil {
			t.Error(err)
		}
	})
}
