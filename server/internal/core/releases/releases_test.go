package releases

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

const v050, v060 = 5 * minor, 6 * minor

func ran(releases ...Release) (h History) {
	for i, r := range releases {
		h = append(h, Run{Release: r, Since: day(i + 1)})
	}
	return h
}

func day(n int) time.Time { return time.Date(2030, 1, n, 0, 0, 0, 0, time.UTC) }

func TestCurrentIsTheFileVERSION(t *testing.T) {
	text, err := os.ReadFile("../../../../VERSION")
	if err != nil {
		t.Fatal(err)
	}
	version, _, _ := strings.Cut(strings.TrimSpace(string(text)), "-")
	if version != Current.String() || Previous >= Current {
		t.Errorf("VERSION is %s, Current is %s, and Previous is %s", version, Current, Previous)
	}
}

func TestReleasesAreOrderedByTheirNumbers(t *testing.T) {
	var last Release
	for _, text := range []string{"0.1.0", "0.9.0", "0.9.12", "0.10.0", "1.0.0"} {
		r, err := Parse(text)
		if err != nil || r <= last || r.String() != text {
			t.Errorf("%s is read as %s after %s: %v", text, r, last, err)
		}
		last = r
	}
	for _, bad := range []string{"", "0.0.0", "0.5", "0.5.0-dev", "0.1000.0", "-1.2.0", "1.-2.0", "v1.0.0"} {
		if r, err := Parse(bad); err == nil {
			t.Errorf("%q is read as %s", bad, r)
		}
	}
}

func TestWhenANodeWasUpgraded(t *testing.T) {
	for _, c := range []struct {
		history History
		want    time.Time
	}{{nil, time.Time{}}, {ran(v060), time.Time{}}, {ran(v060, v060), time.Time{}}, {ran(v050, v060), day(2)}, {ran(v050, v060, Current, Current), day(3)}} {
		if got := c.history.Upgraded(); !got.Equal(c.want) {
			t.Errorf("%v: got %s, want %s", c.history, got, c.want)
		}
	}
}

func TestAFailedTrialIsForgotten(t *testing.T) {
	start := func(at time.Time, onTrial bool) Run {
		return Run{Release: v060, Program: "0.6.0", Since: at, OnTrial: onTrial}
	}
	tried := ran(v050).With(start(day(10), true))
	for name, c := range map[string]struct {
		next Run
		want time.Time
	}{
		"the trial passes":            {start(day(10).Add(time.Hour), false), day(10)},
		"it is tried again":           {start(day(10).Add(time.Hour), true), day(10).Add(time.Hour)},
		"a package brings it in time": {start(day(20), false), day(20)},
	} {
		h := tried.With(c.next)
		if len(h) != 2 || !h.Reached(v060).Equal(c.want) || h[1].OnTrial != c.next.OnTrial {
			t.Errorf("%s: %+v", name, h)
		}
		if later := h.With(start(day(25), false)); !c.next.OnTrial && !slices.Equal(later, h) {
			t.Errorf("%s: a later start gives %+v", name, later)
		}
	}
}

func TestWhatAllMembersRun(t *testing.T) {
	for shared, want := range map[*Version]bool{nil: true, {}: false, {Release: v050}: false, {Release: v060}: true, {Release: Current}: true} {
		n := NewNode(nil)
		n.SetShared(shared)
		if n.AllRun(Format6) != want {
			t.Errorf("%+v: got %t", shared, !want)
		}
	}
}

func FuzzRelease(f *testing.F) {
	f.Add("0.5.0")
	f.Add("1.-2.03")
	f.Fuzz(func(t *testing.T, text string) {
		var r Release
		if err := r.UnmarshalText([]byte(text)); err == nil && (r <= 0 || r.String() != text) {
			t.Errorf("%q is read as %s", text, r)
		}
	})
}
