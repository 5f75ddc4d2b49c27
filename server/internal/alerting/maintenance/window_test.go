package maintenance

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// settingsOf reads "name=text" pairs separated by semicolons. Later ones win.
func settingsOf(s *model.Schema, pairs string) func(string) model.Value {
	return func(name string) model.Value {
		declared := s.Settings[s.SettingIndex(name)]
		v := declared.Default
		for pair := range strings.SplitSeq(pairs, ";") {
			if text, found := strings.CutPrefix(pair, name+"="); found {
				v, _ = model.ParseText(declared.Type, text)
			}
		}
		return v
	}
}

func FuzzWindow(f *testing.F) {
	f.Add("paths=/a;at=02:00;duration=1h;days=fri-mon")
	f.Fuzz(func(_ *testing.T, settings string) {
		if w, err := Parse(model.Root, settingsOf(&schema, settings)); err == nil {
			w.Open(model.Time(len(settings)) << 50)
		}
	})
}

func TestMaintenanceSchedule(t *testing.T) {
	const weekend = "at=23:00;duration=3h;days=fri-sat;timezone=Europe/Berlin"
	for _, c := range []struct {
		settings, at string
		open         bool
	}{
		{weekend, "2027-01-01T21:59:59Z", false}, // a Friday in winter
		{weekend, "2027-01-01T22:00:00Z", true},
		{weekend, "2027-01-03T00:59:00Z", true}, // Sunday, begun on Saturday
		{weekend, "2027-01-03T01:00:00Z", false},
		{weekend, "2027-01-03T22:30:00Z", false},
		{weekend, "2027-07-02T21:00:00Z", true}, // summer time
		{weekend + ";until=2027-07-01T00:00:00Z", "2027-07-02T21:00:00Z", false},
		{weekend + ";enabled=false", "2027-07-02T21:00:00Z", false},
		{"at=00:00;duration=1h;days=Sat-Mon", "2027-01-04T00:30:00Z", true},
		{"from=2027-01-01T00:00:00Z;until=2027-01-02T00:00:00Z", "2026-12-31T23:59:59Z", false},
		{"from=2027-01-01T00:00:00Z;until=2027-01-02T00:00:00Z", "2027-01-01T12:00:00Z", true},
	} {
		w, err := Parse(model.Root, settingsOf(&schema, "paths=/a;"+c.settings))
		if at, _ := model.ParseTime(c.at); err != nil || w.Open(at) != c.open {
			t.Errorf("%s at %s: want open=%v; error %v", c.settings, c.at, c.open, err)
		}
		at, _ := time.Parse(time.RFC3339, c.at)
		spanned := false
		for start, end := range w.Spans(at.AddDate(0, -1, 0), at.Add(time.Second)) {
			spanned = spanned || !start.After(at) && end.After(at)
		}
		if spanned != c.open {
			t.Errorf("%s at %s: its spans say open=%v", c.settings, c.at, spanned)
		}
	}
	for _, bad := range []string{"", "at=25:00;duration=1h", "at=02:00", "duration=1h", weekend + ";days=fry", weekend + ";timezone=Berlin", weekend + ";paths="} {
		if _, err := Parse(model.Root, settingsOf(&schema, "paths=/a;"+bad)); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%q: got %v", bad, err)
		}
	}
}
