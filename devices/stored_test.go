package devices_test

import (
	"cmp"
	"context"
	"strings"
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

// TestRowsKeepTheirKeys lists rows as NAME=LABEL. Each step is a new run of the device.
func TestRowsKeepTheirKeys(t *testing.T) {
	for name, steps := range map[string][]string{
		"another order":        {"мясо=Meat овощи=Greens", "овощи=Greens мясо=Meat"},
		"new labels":           {"мясо=A овощи=B", "овощи=A мясо=B"},
		"equal labels":         {"a/b=X a?b=X a-b=X", "a-b=X a?b=X a/b=X"},
		"a successor":          {"мясо=Meat", "a=A", "рыба=Fish", "рыба=Fish мясо=Meat"},
		"an altered newcomer":  {"a-b=A", "a/b=B a-b=A"},
		"stored without a key": {"!unnamed-0a1b2c3d=овощи=Greens !unnamed=мясо=Meat", "овощи=Greens мясо=Meat", "овощи=A мясо=B"},
	} {
		record, owners := devicetest.NewRecorder(devices.FolderSchema), map[string]string{}
		segments := map[string]string{}
		note := func(row, segment string) {
			if cmp.Or(segments[row], segment) != segment || cmp.Or(owners[segment], row) != row {
				t.Errorf("%s: %s has %s, after %v", name, row, segment, segments)
			}
			segments[row], owners[segment] = segment, row
		}
		for _, step := range steps {
			rows, list := devices.Rows{Segment: "stores", Label: "Stores"}, []devices.Row{}
			for text := range strings.FieldsSeq(step) {
				parts := strings.Split(text, "=")
				if segment, isOld := strings.CutPrefix(parts[0], "!"); isOld {
					folder, _ := record.Child(rows.Segment, rows.Label, devices.FolderSchema)
					_, _ = folder.Child(segment, parts[2], devices.FolderSchema)
					note(parts[1], segment)
				} else {
					list = append(list, devices.Row{Name: parts[0], Label: parts[1], Schema: devices.FolderSchema})
				}
			}
			if len(list) == 0 {
				continue
			}
			if _, err := rows.Place(record, list); err != nil {
				t.Fatal(err)
			}
			for _, row := range list {
				note(row.Name, rows.SegmentOf(row.Name))
			}
		}
	}
}
