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
	kinds := makeNode(t, "hq").kinds
	counts := func(kind string) bool { return kinds.Declared("devices").Traits.Counts(kinds.Declared(kind)) }
	for _, d := range drivers {
		if kind := d.Schema().Kind; !counts(kind) {
			t.Errorf("/devices would count hidden devices of the kind %s", kind)
		}
	}
	if !counts("of-a-later-release") || counts("route") {
		t.Error("/devices may count a kind that is unknown, but counts no route")
	}
}
