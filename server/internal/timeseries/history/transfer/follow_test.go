package transfer

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// The sink has everything up to the sample at 100.
func TestGapBeforeTheCursorIsSent(t *testing.T) {
	type points = []archive.Point
	sample := func(at int64) archive.Point { return archive.Point{Time: at} }
	gap := func(at int64, code uint16) archive.Point { return archive.Point{Time: at, Code: code} }
	for name, c := range map[string]struct{ answer, want points }{
		"nothing is missing":        {points{sample(100), sample(200)}, points{sample(200)}},
		"the gap follows":           {points{sample(100), gap(150, archive.GapFailover), sample(200)}, points{gap(150, archive.GapFailover), sample(200)}},
		"the new leader has less":   {points{gap(90, archive.GapFailover), sample(200)}, points{gap(101, archive.GapFailover), sample(200)}},
		"it has not recorded yet":   {points{gap(90, archive.GapFailover)}, nil},
		"the new leader has none":   {points{gap(101, archive.GapNotLeader), sample(200)}, points{gap(101, archive.GapNotLeader), sample(200)}},
		"the history was lost":      {points{gap(10, archive.GapLost), sample(200)}, points{gap(101, archive.GapLost), sample(200)}},
		"a file was lost":           {points{sample(100), gap(150, archive.GapLost), sample(200)}, points{gap(150, archive.GapLost), sample(200)}},
		"it ends in a loss":         {points{sample(100), sample(200), gap(250, archive.GapLost)}, points{sample(200)}},
		"so was the cursor":         {points{gap(110, archive.GapLost), sample(200)}, points{sample(200)}},
		"the gap was the last sent": {points{gap(100, archive.GapStopped), sample(200)}, points{sample(200)}},
	} {
		in := &trackedContext{Context: tree.Context{Schema: &model.Schema{Variables: make([]model.Variable, 1)}}}
		p := pageOf(&trackedSeries{context: in, from: 101, continued: true}, &Answer{Result: archive.Result{Points: c.answer}}, 300)
		if slices.ContainsFunc(p.points, func(p archive.Point) bool { return p.Code == archive.GapNotLeader }) {
			t.Errorf("%s: the gap of a takeover would be copied", name)
		}
		if got := p.outgoing(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
