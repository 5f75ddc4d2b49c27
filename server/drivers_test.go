package server

import (
	"testing"

	"banyan/internal/testing/needs"
)

func TestExportWithoutAKindOfDeviceLacksTheCounts(t *testing.T) {
	needs.Time(t)
	drivers, err := CheckingDrivers()
	if err != nil {
		t.Fatal(err)
	}
	counts := makeNode(t, "hq").kinds.Declared("devices").Traits.Counts
	for _, d := range drivers {
		if kind := d.Schema().Kind; !counts(kind) {
			t.Errorf("/devices would count hidden devices of the kind %s", kind)
		}
	}
	if !counts("of-a-later-release") || counts("route") {
		t.Error("/devices may count a kind that is unknown, but counts no route")
	}
}
