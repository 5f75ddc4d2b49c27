package query

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/promql/parser"
)

func TestOnlyShortGapsThatHaveEndedAreBrief(t *testing.T) {
	for name, c := range map[string]struct {
		gaps  []gap
		brief bool
	}{
		"a restart":              {[]gap{{"node-stopped", 1500, 1600}}, true},
		"mostly before":          {[]gap{{"node-stopped", 1, 1050}}, true},
		"too long":               {[]gap{{"node-stopped", 1500, 1601}}, false},
		"too long together":      {[]gap{{"failover", 1100, 1160}, {"overload", 1500, 1560}}, false},
		"it lasts":               {[]gap{{"node-stopped", 1990, 2000}}, false},
		"rollups stay estimates": {[]gap{{reasonRollups, 1000, 1010}}, false},
	} {
		if got := (&source{lenient: true}).markBrief(c.gaps, 1000, 2000); (got[0].reason == ReasonBrief) != c.brief {
			t.Errorf("%s: got %v", name, got)
		}
	}
	for text, want := range map[string]bool{"avg_over_time(x[1h]) > 1": false, "max(sum_over_time(x[1h])) > 1": true} {
		if e, err := parser.NewParser(parser.Options{}).ParseExpr(text); err != nil || usesTally(e) != want {
			t.Errorf("%s: want %v (%v)", text, want, err)
		}
	}
}

// No variable of a link is recorded by default, and some have no value.
func TestUnrecordedVariablesDoNotMakeEachOtherLacking(t *testing.T) {
	link := func(path string) variable {
		return variable{&model.Variable{Name: "last_problem_at"}, &origin{path: model.MustPath(path), kind: "link"}}
	}
	var s shortfall
	s.noteMember(link("/links/a"), member{empty: true})
	s.noteMember(link("/links/b"), member{empty: true, gaps: []gap{{reasonOff, 1, 2}}})
	s.endSelector()
	if len(s.gaps()) > 0 {
		t.Errorf("got %q", s.warnings())
	}
}

func TestSamplesThatAreNotGoodAreAGap(t *testing.T) {
	good := func(at int64) archive.Point { return archive.Point{Time: at} }
	bad := func(at int64) archive.Point {
		return archive.PointOf(at, model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonNoReply})
	}
	with := func(at int64, level model.Level, reason model.Reason) archive.Point {
		return archive.PointOf(at, model.Value{}, model.Quality{Level: level, Reason: reason})
	}
	unread := with(110, model.Uncertain, model.ReasonNotRead)
	for name, c := range map[string]struct {
		points []archive.Point
		want   gap
	}{
		"it is down":              {[]archive.Point{bad(50)}, gap{ReasonBad, 50, 200}},
		"it failed twice":         {[]archive.Point{good(90), bad(110), good(120), bad(130), bad(140), good(150)}, gap{ReasonBad, 110, 150}},
		"it had recovered":        {[]archive.Point{bad(50), good(100)}, gap{}},
		"it is stale":             {[]archive.Point{with(50, model.Uncertain, model.ReasonStale)}, gap{ReasonBad, 50, 200}},
		"an import ends":          {[]archive.Point{with(110, model.Bad, 0), {Time: 120, Code: archive.GapNoData}}, gap{ReasonBad, 110, 120}},
		"it is unsupported":       {[]archive.Point{with(50, model.Bad, model.ReasonUnsupported)}, gap{}},
		"good without a value":    {[]archive.Point{with(50, model.Good, 0)}, gap{}},
		"it does not apply":       {[]archive.Point{with(50, model.Uncertain, model.ReasonNotSet)}, gap{}},
		"a restart is named once": {[]archive.Point{{Time: 105, Code: archive.GapStopped}, with(110, model.Uncertain, model.ReasonStale), good(120)}, gap{}},
		"stale since a restart":   {[]archive.Point{{Time: 50, Code: archive.GapStopped}, with(100, model.Uncertain, model.ReasonStale), good(120)}, gap{ReasonBad, 100, 120}},
		"it is new":               {[]archive.Point{unread, good(120)}, gap{}},
		"it was never read":       {[]archive.Point{unread}, gap{ReasonBad, 110, 200}},
		"it is new and failed":    {[]archive.Point{unread, bad(120), good(130)}, gap{ReasonBad, 120, 130}},
	} {
		s := series{next: 100}
		s.add(&history.Series{Result: archive.Result{Points: c.points}}, window{from: 100, until: 200})
		if s.bad != c.want {
			t.Errorf("%s: got %v, want %v", name, s.bad, c.want)
		}
	}
	var s shortfall
	v := variable{&model.Variable{Name: "x"}, &origin{path: model.MustPath("/d")}}
	for range maxListedGaps {
		s.note(v, []gap{{ReasonBad, 1, 2}}, "")
	}
	if texts := s.warnings(); len(s.gaps()) != maxListedGaps || len(texts) != 1 || !strings.HasPrefix(texts[0], "left out:") {
		t.Errorf("got %q and %d gaps", texts, len(s.gaps()))
	}
	// A gap that had only the labels of its node would keep all alerts on that node from clearing.
	s.note(v, []gap{{"overload", 1, 2}}, "")
	if s.gaps()[0].GetReason() != "overload" || s.gaps()[0].GetLabels()["path"] != "/d" {
		t.Errorf("dead devices took the place of another gap: %v", s.gaps()[0])
	}
}
