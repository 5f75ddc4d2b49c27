package query

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/history"
	"banyan/server/internal/history/archive"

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
		if e, err := parser.NewParser(parser.Options{}).ParseExpr(text); err != nil || tallies(e) != want {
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
	if s.endSelector(); len(s.gaps()) > 0 {
		t.Errorf("got %q", s.warnings())
	}
}

func TestDeviceThatFailedIsNamedButIsNoGap(t *testing.T) {
	good := func(at int64) archive.Point { return archive.Point{Time: at} }
	bad := func(at int64) archive.Point {
		return archive.PointOf(at, model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonNoReply})
	}
	for name, c := range map[string]struct {
		points []archive.Point
		want   gap
	}{
		"it is down":       {[]archive.Point{bad(50)}, gap{reasonBad, 50, 200}},
		"it failed twice":  {[]archive.Point{good(90), bad(110), good(120), bad(130), bad(140), good(150)}, gap{reasonBad, 110, 150}},
		"it had recovered": {[]archive.Point{bad(50), good(100)}, gap{}},
	} {
		s := series{next: 100}
		if s.add(&history.Series{Result: archive.Result{Points: c.points}}, window{from: 100, until: 200}); s.bad != c.want {
			t.Errorf("%s: got %v, want %v", name, s.bad, c.want)
		}
	}
	var s shortfall
	s.note(variable{&model.Variable{Name: "x"}, &origin{path: model.MustPath("/d")}}, []gap{{reasonBad, 1, 2}}, "")
	if texts := s.warnings(); len(s.gaps()) > 0 || len(texts) != 1 || !strings.HasPrefix(texts[0], "left out:") {
		t.Errorf("got %q and %v", texts, s.gaps())
	}
}
