package query

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
	"golang.org/x/sync/errgroup"
)

// weighedAtOnce is how many calls of a Weigher run at a time.
const weighedAtOnce = 8

// Weigher returns a variable's time-weighted means over ranges of one length, keyed by the end of each range
// that has a mean. ends are ascending Unix milliseconds. It keeps track of missing data by itself.
type Weigher func(ctx context.Context, of model.Address, ends []int64, length time.Duration) (map[int64]float64, error)

// InstantWeighted is like Instant, but takes each avg_over_time of a range selector from weigh. A
// selector of scraped or pushed metrics alone, whose samples come at even intervals, is left to PromQL.
// If such a mean is the whole query, its series keep their names.
func (e *Engine) InstantWeighted(ctx context.Context, who access.Principal, text string, at time.Time, weigh Weigher) (*apiv1.QueryResponse, error) {
	return e.evaluate(ctx, who, queryRequest{text: text, end: at, weigh: weigh})
}

// PerSeries reports whether each series of a query's result depends on one selected series only.
func (e *Engine) PerSeries(text string) bool {
	expression, err := e.parser.ParseExpr(text)
	return err == nil && soleSelector(expression) != nil
}

// weightedRange is a range selector whose means come from a Weigher.
type weightedRange struct {
	length, offset time.Duration
	step           time.Duration // of the nearest subquery around it
}

// planMeans shrinks the ranges of time-weighted means to a millisecond. readMeans then puts a single sample
// into each range, the mean, and the engine does the rest.
func (s *source) planMeans(root parser.Expr) {
	if s.request.weigh == nil {
		return
	}

	s.weighted = map[posrange.Pos]*weightedRange{}
	parser.Inspect(root, func(node parser.Node, above []parser.Node) error {
		call, isCall := node.(*parser.Call)
		if !isCall || call.Func.Name != "avg_over_time" {
			return nil
		}
		matrix := rangeSelector(call.Args[0])
		if matrix == nil {
			return nil
		}
		selector := soleSelector(matrix)
		if s.selectsOnlyMetrics(selector) {
			return nil
		}

		s.weighted[selector.PosRange.Start] = &weightedRange{matrix.Range, selector.OriginalOffset, stepWithin(above)}
		matrix.Range = time.Millisecond
		if len(above) == 0 { // this keeps the names, so several variables of one context stay distinct
			call.Func = parser.Functions["last_over_time"]
		}
		return nil
	})
}

// rangeSelector returns the range selector that an argument consists of, or nil for a subquery.
func rangeSelector(argument parser.Node) *parser.MatrixSelector {
	switch e := argument.(type) {
	case *parser.MatrixSelector:
		return e
	case *parser.ParenExpr, *parser.StepInvariantExpr:
		return rangeSelector(parser.Children(e)[0])
	}
	return nil
}

func stepWithin(above []parser.Node) time.Duration {
	for _, node := range slices.Backward(above) {
		if subquery, is := node.(*parser.SubqueryExpr); is {
			if subquery.Step >= time.Millisecond {
				return subquery.Step
			}
			break
		}
	}
	return subqueryStep
}

func (s *source) selectsOnlyMetrics(selector *parser.VectorSelector) bool {
	only := true
	for _, sel := range s.engine.selectorsOf(slices.Concat(selector.LabelMatchers, s.mentions)) {
		some := s.engine.eachLive(s.who, sel, func(v *variable) bool {
			only = only && v.metric != nil
			return only
		})
		if some {
			return only
		}
	}
	return false
}

// reach returns how many milliseconds before its window a selector reads. It is 0 for nil.
func (r *weightedRange) reach() int64 {
	if r == nil {
		return 0
	}
	return r.length.Milliseconds()
}

// ends returns the times in a window at which the engine looks for a mean.
func (r *weightedRange) ends(w window, limit int) (ends []int64) {
	if w.until-w.from == 1 {
		return []int64{w.from}
	}

	step := r.step.Milliseconds()
	for end := w.from - (w.from+r.offset.Milliseconds())%step; end < w.until && len(ends) <= limit; end += step {
		if end >= w.from {
			ends = append(ends, end)
		}
	}
	return ends
}

func (p *pending) readMeans(ctx context.Context, r *weightedRange) ([]*series, error) {
	s := p.source
	ends := r.ends(p.window, s.engine.cfg.MaxSamples)
	if err := s.reserve(len(ends) * len(p.found)); err != nil || len(ends) == 0 {
		return nil, err
	}

	all := make([]*series, len(p.found))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(weighedAtOnce)
	for i, v := range p.found {
		all[i] = &series{metric: v.labels()}
		group.Go(func() error {
			means, err := s.request.weigh(ctx, v.address(), ends, r.length)
			for _, end := range ends {
				if mean, known := means[end]; known {
					all[i].floats = append(all[i].floats, promql.FPoint{T: end, F: mean})
				}
			}
			return err
		})
	}
	err := group.Wait()

	for i, v := range p.found {
		if v.Unit != "" && !all[i].empty() {
			s.units[p.at] = append(s.units[p.at], measure{metric: all[i].metric, unit: v.Unit})
		}
	}
	return slices.DeleteFunc(all, (*series).empty), err
}
