package query

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
)

// troubledPoints returns a counter with resets, and with runs of every kind of gap and quality.
func troubledPoints(r *rand.Rand) (points []archive.Point) {
	troubles := []uint16{
		archive.GapStopped, archive.GapNoData, archive.GapClock, model.QualityStale.Code(), model.QualityIncomplete.Code(),
		model.QualityHeldBack.Code() | tree.NoValue, devices.QualityAbsent.Code() | tree.NoValue, codec.CodeRepeat,
		model.Quality{Level: model.Bad, Reason: model.ReasonNoReply}.Code(), model.Quality{Level: model.Bad, Reason: model.ReasonNotRead}.Code(),
	}
	at, count := int64(1_000_000), 0.0
	add := func(code uint16, n int) {
		for range n {
			at += []int64{1, 1000, 1000, 1000, 1000, 700}[r.IntN(6)]
			if count += float64(r.IntN(9)); r.IntN(200) == 0 {
				count = 0
			}
			points = append(points, archive.Point{Time: at, Code: code, Bits: math.Float64bits(count)})
		}
	}
	for len(points) < 2000 {
		add(0, r.IntN(400))
		for range r.IntN(3) {
			add(troubles[r.IntN(len(troubles))], 1+r.IntN(2)*r.IntN(60))
		}
	}
	return points
}

// paged is a storage of one series, which it reads in pages of random sizes if it thins them.
type paged struct {
	querier
	points []archive.Point
	uses   map[*labels.Matcher]*selectorUse
	thins  *rand.Rand

	gaps []gap
	held int
}

func (p *paged) Querier(int64, int64) (storage.Querier, error) { return p, nil }

func (p *paged) Select(_ context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	w := windowOf(hints)
	s, grid := &series{next: w.from}, p.uses[matchers[0]].steps(hints)
	for s.next != 0 {
		points := p.points[max(0, codec.FirstFrom(p.points, s.next)-1):codec.FirstFrom(p.points, w.until)]
		page := &history.Series{Type: model.TypeFloat64, Result: archive.Result{Points: slices.Clone(points)}}
		if p.thins != nil {
			if size := 200 + p.thins.IntN(1000); size < len(points) {
				page.Points, page.Next = page.Points[:size], points[size].Time
			}
			if !w.sums() {
				page.Points = grid.Thin(grid.Thin(page.Points)) // at the owner, and at a relay
			}
		}
		p.held += s.add(page, w)
	}
	p.gaps = append(append(p.gaps, s.gaps...), s.bad)
	return &seriesSet{rest: []*series{s}}
}

func TestThinnedSamplesGiveTheSameValuesAndGaps(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	e, r := New(Config{}), seedtest.Rand(t)
	forms := strings.Split(`x;x offset 7s;x offset -13s;x @ 1500;timestamp(x);rate(x[R]);increase(x[R] offset 3s);irate(x[R]);delta(x[R]);changes(x[R]);`+
		`count_over_time(x[R]);sum_over_time(x[R]);avg_over_time(x[R]);last_over_time(x[R]);absent_over_time(x[R]);max_over_time(x[R] @ end());`+
		`sum_over_time(x[5m:17s]);max_over_time((x offset 4s)[5m:31s] offset 9s);max_over_time(rate(x[R])[10m:]);sum_over_time(x[5m:23s] @ 2000);`+
		`max_over_time(sum_over_time(x[2m:11s])[9m:47s])`, ";")

	var held [2]int
	for range 40 {
		points := troubledPoints(r)
		for _, form := range forms {
			q := queryRequest{text: strings.ReplaceAll(form, "R", fmt.Sprint(2+r.IntN(20), "s")), step: time.Duration(5000+r.IntN(100_000)) * time.Millisecond}
			q.start = time.UnixMilli(points[r.IntN(900)].Time + int64(r.IntN(3)-1))
			q.end = q.start.Add(time.Duration(r.IntN(1500)) * time.Second)

			var answers [2]string
			for i, from := range []*paged{{points: points}, {points: points, thins: r}} {
				prepared, err := e.parseQuery(t.Context(), from, q)
				if err != nil {
					t.Fatal(err)
				}
				from.uses = usesOf(prepared)
				result := prepared.Exec(t.Context())
				if result.Err != nil {
					t.Fatal(result.Err)
				}
				answers[i], held[i] = fmt.Sprint(from.gaps, result.Value), held[i]+from.held
			}
			if answers[0] != answers[1] {
				t.Fatalf("%+v:\nall samples: %s\nthinned: %s", q, answers[0], answers[1])
			}
		}
	}
	if held[1] > held[0]/3 {
		t.Errorf("%d of %d samples were held", held[1], held[0])
	}
}
