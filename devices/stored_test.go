package devices_test

import (
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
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
