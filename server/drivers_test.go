package server

import (
	"testing"

	"banyan/access"
	"banyan/internal/needs"
)

func TestExportWithoutAKindOfDeviceLacksTheCounts(t *testing.T) {
	needs.Time(t)
	drivers, err := CheckingDrivers()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range drivers {
		if kind := d.Schema().Kind; !access.MayBeBelow("devices", kind) {
			t.Errorf("package access does not know the kind %s, so /devices would count hidden devices of it", kind)
		}
	}
}
