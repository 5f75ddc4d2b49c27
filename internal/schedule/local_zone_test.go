package schedule

import (
	"testing"
	"time"
)

func TestNameOfTheLocalZone(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ zone, variable, link, want string }{
		{"Asia/Tokyo", "Asia/Tokyo", "/usr/share/zoneinfo/Etc/UTC", "Asia/Tokyo"},
		{"Europe/Berlin", "Local", "../usr/share/zoneinfo/Europe/Berlin", "Europe/Berlin"},
		{"UTC", "Local", "/usr/share/zoneinfo/Etc/UTC", "UTC"},
		{"UTC", "Local", "", "UTC"},
		{"Europe/London", "Local", "/usr/share/zoneinfo/Etc/UTC", "Local"}, // a file is mounted over the link's target
	} {
		zone, err := ParseZone(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		if got := nameOfZone(zone, now, c.variable, c.link, "UTC"); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
