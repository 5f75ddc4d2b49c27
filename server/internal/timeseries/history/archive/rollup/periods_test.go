package rollup

import (
	"testing"
	"time"
)

func TestDaysFollowTheMidnightsOfAZone(t *testing.T) {
	for _, test := range []struct {
		zone, at, start string
		hours           int64
	}{
		{"Europe/Berlin", "2025-03-30T12:00:00Z", "2025-03-29T23:00:00Z", 23},
		{"Europe/Berlin", "2025-10-26T22:59:59Z", "2025-10-25T22:00:00Z", 25},
		{"Asia/Kolkata", "2025-01-01T18:30:00Z", "2025-01-01T18:30:00Z", 24},
		{"America/Santiago", "2025-09-07T12:00:00Z", "2025-09-07T04:00:00Z", 23}, // no midnight
		{"America/Havana", "2025-11-02T04:30:00Z", "2025-11-02T04:00:00Z", 25},   // two of them
	} {
		zone, err := time.LoadLocation(test.zone)
		if err != nil {
			t.Fatal(err)
		}
		at, _ := time.Parse(time.RFC3339, test.at)
		p := Periods{Step: day, Zone: zone}
		start, end := p.Start(at.UnixMilli()), p.End(at.UnixMilli())
		if got := time.UnixMilli(start).UTC().Format(time.RFC3339); got != test.start || end-start != test.hours*day/24 || p.Start(end) != end {
			t.Errorf("%+v: begins at %s and lasts %d ms", test, got, end-start)
		}
	}
}
