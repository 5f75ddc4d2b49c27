package series

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/query/lineage"
)

const (
	// maxChunk is how many steps one query covers. It is halved while queries exceed their limits.
	maxChunk = 512
	// relearnAfter is the minimum time between two readings of the history for a baseline.
	relearnAfter = time.Hour
	// MaxSteps limits a replay.
	MaxSteps = 200_000
)

// Evaluator applies a rule over time. It holds the baselines, which it reads from history once and
// then extends with each evaluation. It is not safe for concurrent use.
type Evaluator struct {
	rule         *Rule
	query        Range
	baselines    map[string]*baseline
	learned      time.Time
	needsHistory bool // history may hold data that the baselines lack
	// Missing names the nodes that did not answer while history was last read, by ID.
	Missing map[string]string
	// Lacks has the reasons for which history was incomplete then.
	Lacks map[string]bool
	// At is the time of the latest evaluation.
	At time.Time
	// SameTime is set if that evaluation has added up readings that share a time.
	SameTime  bool
	lastGaps  []*apiv1.QueryGap // of that evaluation
	lastLacks *lineage.Lacks    // of that evaluation
}

// NewEvaluator returns an evaluator without baselines.
func NewEvaluator(r *Rule, run Range) *Evaluator {
	return &Evaluator{rule: r, query: run, baselines: map[string]*baseline{}, needsHistory: true}
}

// exceedsLimits reports whether a query has failed in a way that a shorter period may avoid.
func exceedsLimits(err error) bool {
	kind := model.KindOf(err)
	return err != nil && (kind == model.KindExhausted || kind == model.KindTimeout)
}

// scan runs the query over a period, in as few parts as its limits allow, and visits each step.
func (e *Evaluator) scan(ctx context.Context, from, until time.Time, step time.Duration, visit func(time.Time, []Sample) error) error {
	from = from.Truncate(time.Millisecond)
	step = step.Truncate(time.Millisecond)
	for chunk := maxChunk; !from.After(until); {
		n := min(chunk, int(until.Sub(from)/step)+1)
		answer, err := e.query(ctx, from, from.Add(time.Duration(n-1)*step), step)
		if exceedsLimits(err) && n > 1 && ctx.Err() == nil {
			chunk = n / 2
			continue
		}
		if err := cmp.Or(err, CheckSize(answer)); err != nil {
			return err
		}
		for _, node := range answer.GetMissing() {
			e.Missing[node.GetId()] = node.GetName()
		}
		for _, gap := range answer.GetGaps() {
			e.Lacks[gap.GetReason()] = true
		}
		for _, samples := range bySteps(answer.GetSeries(), from, step, n) {
			if err := visit(from, samples); err != nil {
				return err
			}
			from = from.Add(step)
		}
	}
	return nil
}

// bySteps regroups the series of a range query into the samples of each of its n steps.
func bySteps(all []*apiv1.QuerySeries, from time.Time, step time.Duration, n int) [][]Sample {
	steps, names := make([][]Sample, n), NamesOf(all)
	for i, s := range all {
		for j, t := range s.GetTimes() {
			if at := (t - from.UnixMilli()) / step.Milliseconds(); at >= 0 && at < int64(n) {
				steps[at] = append(steps[at], Sample{Name: names[i], Labels: s.GetLabels(), Value: s.GetValues()[j]})
			}
		}
	}
	return steps
}

// baselineOf finds or creates the baseline of a series. It returns nil if the rule has none.
func (e *Evaluator) baselineOf(name string) (*baseline, error) {
	if e.rule.season != 0 && e.baselines[name] == nil {
		if len(e.baselines) >= maxBaselines {
			return nil, model.Errorf(model.KindExhausted, "a baseline covers at most %d series: narrow the query", maxBaselines)
		}
		e.baselines[name] = newBaseline(gridOf(e.rule.season))
		e.needsHistory = true
	}
	return e.baselines[name], nil
}

// learn reads the seasons before a time, unless the baselines are complete or that was done lately.
func (e *Evaluator) learn(ctx context.Context, now time.Time) error {
	e.Missing = map[string]string{}
	e.Lacks = map[string]bool{}
	if e.rule.season == 0 || !e.needsHistory || now.Sub(e.learned) < relearnAfter {
		return nil
	}
	g := gridOf(e.rule.season)
	maps.DeleteFunc(e.baselines, func(_ string, b *baseline) bool { return b.newest < g.index(now)-g.length() })
	from := time.UnixMilli(max(g.index(now)-g.length()+1, 1) * g.slot.Milliseconds())
	err := e.scan(ctx, from, now, g.slot, func(at time.Time, samples []Sample) error {
		for i := range samples {
			b, err := e.baselineOf(samples[i].Name)
			if err != nil {
				return err
			}
			b.add(at, samples[i].Value)
		}
		return nil
	})
	if err == nil {
		e.learned = now
		e.needsHistory = len(e.Missing) > 0
	}
	return err
}

func (e *Evaluator) judge(at time.Time, samples []Sample) error {
	for i := range samples {
		b, err := e.baselineOf(samples[i].Name)
		if err == nil {
			err = e.rule.judge(&samples[i], at, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Trace runs the rule's query for one time, and says which series of the result lack which inputs.
type Trace func(ctx context.Context, at time.Time) (*apiv1.QueryResponse, *lineage.Lacks, error)

// Evaluate judges the series that the query gives at one time.
func (e *Evaluator) Evaluate(ctx context.Context, clock func() time.Time, trace Trace) ([]Sample, error) {
	if err := e.learn(ctx, clock()); err != nil {
		return nil, err
	}

	e.At = clock().Truncate(time.Millisecond) // learning can take minutes
	answer, lacks, err := trace(ctx, e.At)
	e.lastGaps = answer.GetGaps()
	e.SameTime = slices.ContainsFunc(answer.GetWarnings(), query.IsSameTime)
	e.lastLacks = lacks
	if err := cmp.Or(err, CheckSize(answer)); err != nil {
		return nil, err
	}

	samples := bySteps(answer.GetSeries(), e.At, time.Second, 1)[0]
	for i := range samples {
		e.qualify(&samples[i], answer.GetEstimated())
	}
	return samples, e.judge(e.At, samples)
}

// qualify records in a sample of the latest evaluation which of its inputs were missing.
func (e *Evaluator) qualify(s *Sample, estimated bool) {
	lacks := e.lastLacks.Of(s.Labels)
	incomplete := len(lacks) > 0
	for _, lack := range lacks {
		s.lacking = s.lacking || lack.Kind != lineage.Gap
		if lack.Absence && !lack.Path.IsRoot() {
			s.Absences = append(s.Absences, lack)
		}
	}

	// The operator unless excludes by series whose labels may differ from the result's.
	excludes := strings.Contains(strings.ToLower(e.rule.Query), "unless")
	for _, gap := range e.lastGaps {
		own := agree(s.Labels, gap.GetLabels())
		incomplete = incomplete || own
		ongoing := gap.GetUntil() >= e.At.UnixMilli()
		if ongoing && (own || excludes) {
			s.lacking = true
		}
	}

	if incomplete {
		s.Caveat = " (from incomplete data)"
	} else if estimated {
		s.Caveat = " (estimated)"
	}
}

// CheckSize refuses a result that has too many series for a rule.
func CheckSize(answer *apiv1.QueryResponse) error {
	if len(answer.GetSeries()) > maxSeries {
		return model.Errorf(model.KindExhausted, "the query gives more than %d series", maxSeries)
	}
	return nil
}

// Replay judges each step of a past period. A series that ends is reported once more: as cleared if
// the query is a filter, and otherwise as unknown.
func (e *Evaluator) Replay(ctx context.Context, from, until time.Time, step time.Duration, visit func(time.Time, *Sample)) error {
	if err := e.learn(ctx, from); err != nil {
		return err
	}
	ended := lifecycle.Unknown
	if e.rule.isFilter() {
		ended = lifecycle.Clear
	}
	present := map[string]time.Time{}
	return e.scan(ctx, from, until, step, func(at time.Time, samples []Sample) error {
		if err := e.judge(at, samples); err != nil {
			return err
		}
		for i := range samples {
			present[samples[i].Name] = at
			visit(at, &samples[i])
		}
		for name, seen := range present {
			if !seen.Equal(at) {
				delete(present, name)
				visit(at, &Sample{Name: name, Verdict: ended, Reason: "there is no data"})
			}
		}
		return nil
	})
}

// Doubt says why the latest evaluation must not clear an alert with these labels, or is empty.
// PromQL leaves out what it cannot read, which would look like recovery.
func (e *Evaluator) Doubt(labels map[string]string) string {
	lacks := slices.DeleteFunc(e.lastLacks.Of(labels), func(l lineage.Lack) bool { return l.OnlyAdds })
	switch {
	// A device that has recovered must clear an alert such as absent_over_time at once, so
	// Outcome.Missed judges failed inputs by their present quality.
	case len(lacks) == 0, lacks[0].Kind == lineage.Failed:
		return ""
	case lacks[0].Kind == lineage.Unanswered:
		return "a node does not answer its query"
	default:
		return "the history that its query reads is incomplete (" + lacks[0].Reason + ")"
	}
}
