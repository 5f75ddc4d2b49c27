package devicehub

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
)

func TestWhichTimesShowAWrongClock(t *testing.T) {
	began := time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		every    time.Duration
		messages int
		off      time.Duration // of the first reading
		speed    time.Duration // of the device's clock
		told     int
		text     string
	}{
		"six minutes slow":  {5 * time.Second, 12, -6 * time.Minute, 1, 1, "6m0s old"},
		"an hour ahead":     {5 * time.Second, 12, time.Hour, 1, 1, "1h0m0s ahead"},
		"stopped":           {time.Minute, 60, -time.Hour, 0, 3, "1h2m0s old"},
		"two late messages": {time.Hour, 2, -time.Hour, 1, 0, ""},
		"one large message": {time.Millisecond, 5000, -time.Hour, 0, 0, ""},
		"a backlog":         {time.Second, 300, -24 * time.Hour, 60, 0, ""},
	} {
		var clock deviceClock
		told := 0
		for i := range c.messages {
			passed := time.Duration(i) * c.every
			if message := clock.note(model.TimeOf(began.Add(c.off+passed*c.speed)), began.Add(passed)); message != "" {
				told++
				if !strings.Contains(message, c.text) {
					t.Errorf("%s: %s", name, message)
				}
			}
		}
		if told != c.told {
			t.Errorf("%s: reported %d times, want %d", name, told, c.told)
		}
	}
}
