package query

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
)

func TestOnlyGapsWithinTheWindowCount(t *testing.T) {
	good, lost := func(at int64) archive.Point { return archive.Point{Time: at} }, func(at int64, code uint16) archive.Point { return archive.Point{Time: at, Code: code} }
	for name, test := range map[string]struct {
		points []archive.Point
		want   []gap
	}{
		"the device is newer": {[]archive.Point{good(150)}, nil},
		"an import ends":      {[]archive.Point{good(90), lost(120, archive.GapNoData)}, []gap{{"no-data", 120, 200}}},
		"it ends as it opens": {[]archive.Point{lost(50, archive.GapStopped), good(100)}, nil},
		"it holds into it":    {[]archive.Point{lost(50, archive.GapStopped), good(110)}, []gap{{"node-stopped", 50, 110}}},
		"two, one open":       {[]archive.Point{lost(110, archive.GapFailover), good(120), lost(130, archive.GapOverload)}, []gap{{"failover", 110, 120}, {"overload", 130, 200}}},
	} {
		s := &series{next: 100}
		s.add(&history.Series{Result: archive.Result{Points: test.points}}, window{from: 100, until: 200})
		if !slices.Equal(s.gaps, test.want) {
			t.Errorf("%s: got %v, want %v", name, s.gaps, test.want)
		}
	}
}

func TestGapsOfManySeriesAreNamedOnceEach(t *testing.T) {
	at := func(path, kind string) variable {
		return variable{&model.Variable{Name: "uptime"}, &origin{path: model.MustPath(path), kind: kind, owner: tree.Hop{Name: "berlin"}}}
	}
	var s shortfall
	for i := range int64(3000) {
		s.note(at(fmt.Sprint("/devices/d", i), "snmp"), []gap{{"failover", 1000 + i%7, 9000}, {"failover", 60_000, 61_000 + i}}, "")
	}
	s.note(at("/system", "node"), []gap{{reasonOff, 1, 2}}, "") // nothing like it is recorded
	s.note(at("/devices/lab", "snmp"), []gap{{reasonOff, 1, 2}}, "")
	s.endSelector()
	want := []string{
		"incomplete: node berlin lacks samples of /devices/lab:uptime from 1970-01-01T00:00:00.001Z until 1970-01-01T00:00:00.002Z (not-recorded)",
		"incomplete: node berlin lacks samples of 3000 series such as /devices/d0:uptime from 1970-01-01T00:00:01Z until 1970-01-01T00:00:09Z (failover)",
		"incomplete: node berlin lacks samples of 3000 series such as /devices/d0:uptime from 1970-01-01T00:01:00Z until 1970-01-01T00:01:03.999Z (failover)",
	}
	if got := s.warnings(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	gaps := s.gaps()
	if last := gaps[len(gaps)-1].GetLabels(); len(gaps) != maxListedGaps+3 || last["node"] != "berlin" || last["path"] != "" {
		t.Errorf("%d gaps, the last of %v: it must stand for the series that are not listed", len(gaps), last)
	}
}

func TestMixedUnits(t *testing.T) {
	units := map[string][]measure{
		"watts":     {{metric: labels.FromStrings("site", "a"), unit: "W"}},
		"kilowatts": {{metric: labels.FromStrings("site", "a"), unit: "kW"}},
		"power":     {{metric: labels.FromStrings("site", "a"), unit: "W"}, {metric: labels.FromStrings("site", "b"), unit: "kW"}},
	}
	for text, mixed := range map[string]bool{
		"sum(power)": true, "max(rate(power[5m]) * 2)": true, "topk(1, power)": true, "power > 30": true, "watts + kilowatts": true,
		"watts < on (site) kilowatts": true, "sum(watts) - sum(kilowatts)": true, "avg(watts or kilowatts)": true, "watts > scalar(kilowatts)": true,
		"sum(sum by (site) (power))": true, "count(power > 30)": true,
		"power": false, "count(power)": false, "sum by (site) (power)": false, "power > 0": false, "watts + kilowatts * 1000": false,
		"watts / kilowatts": false, "power - power offset 1d": false, "sum(count_over_time(power[1h]))": false, "watts and kilowatts": false,
	} {
		expression, err := New(Config{}).parser.ParseExpr(text)
		if err != nil {
			t.Fatal(err)
		}
		selected := map[posrange.Pos][]measure{}
		parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
			if s, is := node.(*parser.VectorSelector); is {
				selected[s.PosRange.Start] = units[s.Name]
			}
			return nil
		})
		if got := strings.Join(mixedUnits(expression, selected), ""); strings.Contains(got, `"W" and "kW"`) != mixed {
			t.Errorf("%s: %q", text, got)
		}
	}
}
