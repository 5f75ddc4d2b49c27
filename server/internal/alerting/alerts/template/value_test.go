package template

import (
	"testing"
	"time"

	"banyan/model"
)

func TestValuesHaveSensibleDigits(t *testing.T) {
	for want, c := range map[string]struct {
		value model.Value
		unit  string
	}{
		"33.74s":     {model.Duration(33744397878), ""},
		"1.235ms":    {model.Duration(1234567), ""},
		"26h0m3s":    {model.Duration(26*time.Hour + 3400*time.Millisecond), ""},
		"100 Mbit/s": {model.Int64(100_000_000), "bit/s"},
		"1.5 GiB":    {model.Float64(3 << 29), "B"},
		"999 W":      {model.Int64(999), "W"},
		"60.1/s":     {model.Float64(60.1), "1/s"},
		"1200 °C":    {model.Int64(1200), "°C"},
	} {
		lookup := func(name string) string { return map[string]string{"value": Text(c.value), "unit": c.unit}[name] }
		if got := (Template{"", "value", " ", "unit", ""}).Render(lookup); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMessagesHavePlainTimes(t *testing.T) {
	value := Text(model.Instant(model.TimeOf(time.Date(2027, 1, 15, 2, 8, 54, 0, time.UTC))))
	got := Template{"expires at ", "value", ""}.Render(func(string) string { return value })
	if got != "expires at 2027-01-15 02:08:54 UTC" || value != "2027-01-15T02:08:54Z" {
		t.Errorf("the message is %q, and the value %q", got, value)
	}
}
