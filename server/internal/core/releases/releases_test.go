package releases

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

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
	if version != Current.String() || all[len(all)-1] != Current {
		t.Errorf("VERSION is %s, Current is %s, and the releases are %v", version, Current, all)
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

func TestRowsAreCompleteAndInOrder(t *testing.T) {
	for i, r := range table {
		if !slices.Contains(all, r.Release) || r.Effect == 0 || !strings.HasSuffix(r.Sentence, ".") {
			t.Errorf("row %d lacks its release, effect or sentence: %+v", i, r)
		}
		if i > 0 && r.Release < table[i-1].Release {
			t.Errorf("row %d is older than the one before", i)
		}
		if len(r.Settings) > 0 && (len(r.Kinds) == 0 || r.Old.IsNone()) {
			t.Errorf("row %d has settings, but no kind or old value", i)
		}
	}
	for v, release := range variables() {
		if !slices.Contains(all, release) {
			t.Errorf("%v has no release", v)
		}
	}
}

func TestWhichNodesKeepTheOldWay(t *testing.T) {
	for _, c := range []struct {
		history                  History
		corrections, mqtt, relay bool
	}{
		{nil, false, false, false},
		{ran(v060), false, false, false},
		{ran(v050, v060), false, false, false},
		{ran(v040, v060), false, true, true},
		{ran(v040, v050, v060), false, false, true},
		{ran(v030, v060), true, true, true},
		{ran(v020, v060), true, true, true},
		{ran(v030, v050, v060), true, false, true},
		{ran(v030, v040, v060), false, true, true},
	} {
		n := NewNode(c.history, table)
		if n.Keeps(Corrections) != c.corrections || n.Keeps(MQTTAvailability) != c.mqtt || n.Keeps(UpgradeRelay) != c.relay {
			t.Errorf("%+v: got %v, %v and %v", c, n.Keeps(Corrections), n.Keeps(MQTTAvailability), n.Keeps(UpgradeRelay))
		}
	}
}

func TestSinceWhenAChangeIsNew(t *testing.T) {
	for _, c := range []struct {
		history History
		want    time.Time
	}{
		{ran(v060), time.Time{}},
		{ran(v050, v060), time.Time{}},
		{ran(v040, v060), day(2)},
		{ran(v030, v040, v050, v060), day(3)},
	} {
		if got := NewNode(c.history, table).NewSince(NodeAlerts); !got.Equal(c.want) {
			t.Errorf("%v: got %s, want %s", c.history, got, c.want)
		}
		if got := HistoryOf(c.history.Value()).Reached(v050); !got.Equal(c.want) {
			t.Errorf("%v at the tier above: got %s, want %s", c.history, got, c.want)
		}
	}
	if h := HistoryOf(model.TableValue(&model.Table{Columns: columns[:1], Rows: [][]model.Value{{model.String("0.4.0")}}})); h != nil {
		t.Errorf("another table is read as %v", h)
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

func TestWhatAllMembersCan(t *testing.T) {
	for _, c := range []struct {
		shared            *Version
		summaries, drills bool
	}{
		{nil, true, true},
		{&Version{Kinds: map[string][]string{"checks": {}, "route": {"channel"}}}, false, false},
		{&Version{Kinds: map[string][]string{"route": {"gather"}}}, true, false},
		{&Version{Kinds: map[string][]string{"route": {"gather", "combine"}}}, true, true},
		{&Version{Release: Current}, true, true},
	} {
		n := NewNode(nil, table)
		n.SetShared(c.shared)
		if n.AllCan(OutageSummaries) != c.summaries || n.AllCan(Drills) != c.drills {
			t.Errorf("%+v: got %v and %v", c.shared, n.AllCan(OutageSummaries), n.AllCan(Drills))
		}
	}
}

func TestReleaseOfAVariable(t *testing.T) {
	scrape, named := Device{Kind: "prometheus"}, Device{Kind: "prometheus", Profiles: []string{"node-exporter"}}
	for _, c := range []struct {
		kind, name string
		of         Device
		want       Release
	}{
		{"node", "memory_needed", Device{}, v050},
		{"node", "uptime", Device{}, v020},
		{"prometheus", "state", scrape, v020},
		{"prometheus.storage", "used_percent", scrape, v050},
		{"prometheus.storage", "used_percent", named, v030},
		{"prometheus.storage", "used_percent", Device{Kind: "prometheus", Profiles: []string{"own"}}, 0},
		{"prometheus.storage", "used_percent", Device{}, 0},
		{"push", "used_percent", Device{Kind: "push"}, 0},
	} {
		if got := OfVariable(c.kind, c.name, c.of); got != c.want {
			t.Errorf("%+v: got %s", c, got)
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
