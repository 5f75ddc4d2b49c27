package query

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"banyan/model"
	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
)

// batch is an aggregation over some variables of one owner.
type batch struct {
	request   queryRequest // the expression to evaluate for each variable
	operation string
	addresses []model.Address
	groups    []uint32 // the group of each address, numbered from 0
	earlier   predecessors
	mounted   bool
	ungrouped bool // each address is a group of its own
	alone     bool // it is its owner's only batch for this selector
	owner     *ownerState
	// forConsumer leaves out the series whose owner is missing, and skipHoles those with holes, because
	// the consumer may have copies of them.
	forConsumer, skipHoles bool
}

type batchResult struct {
	totals  []total // by group
	members []member
}

// member describes what was found for one address of a batch.
type member struct {
	gaps           []gap
	failure        string
	sameTime       int64 // as in series
	empty, skipped bool
}

// evaluateBatch asks the owner to evaluate a batch, and evaluates locally what the owner does not.
func (r *reader) evaluateBatch(ctx context.Context, b *batch) (*batchResult, error) {
	result := &batchResult{totals: make([]total, len(b.addresses)), members: make([]member, len(b.addresses))}
	rest := make([]int, len(b.addresses))
	for i := range rest {
		rest[i] = i
	}
	answers := b.mounted && !b.owner.silent.Load() && !b.owner.declined.Load()
	joins := len(b.earlier.of(b.addresses)) > 0 // a request to the owner cannot express twins
	if answers && !joins && r.askOwner(ctx, b, result) {
		rest = slices.DeleteFunc(rest, func(i int) bool { return !result.members[i].skipped })
		if b.ungrouped && r.recent {
			rest = append(rest, result.takeLost(b)...)
		}
	}
	return result, r.evaluateLocally(ctx, b, rest, result)
}

// takeLost discards the results of series whose owner has lost history, and returns their indexes, since
// the recent copy may have that history. Each series must be a group of its own.
func (r *batchResult) takeLost(b *batch) (lost []int) {
	for i := range r.members {
		if slices.ContainsFunc(r.members[i].gaps, func(g gap) bool { return g.reason == reasonLost }) {
			r.totals[b.groups[i]] = total{}
			lost = append(lost, i)
		}
	}
	return lost
}

// memberLabel holds the index of a series in its batch.
const memberLabel = "member"

var memberLabels = sync.OnceValue(func() (all [history.MaxAddresses]labels.Labels) {
	for i := range all {
		all[i] = labels.FromStrings(memberLabel, strconv.Itoa(i))
	}
	return all
})

// batchSource is a storage.Queryable that returns some series of a batch, whatever the selector is.
type batchSource struct {
	querier
	*reader
	batch *batch
	part  []int
	all   []series
	uses  map[*labels.Matcher]*selectorUse

	direct       *direct   // may be nil
	directSeries []*series // the series that are left to direct instead of the engine
}

func (s *batchSource) Querier(int64, int64) (storage.Querier, error) { return s, nil }

func (s *batchSource) Select(ctx context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	w, set := windowOf(hints), &seriesSet{}
	if w.until <= w.from {
		return set
	}
	w.steps = s.uses[matchers[0]].steps(hints)
	if err := s.readPart(ctx, w); err != nil {
		return storage.ErrSeriesSet(err)
	}
	metrics := memberLabels()
	for n, i := range s.part {
		if one := &s.all[n]; !one.empty() && !s.batch.skips(one) {
			one.metric = metrics[i]
			set.rest = append(set.rest, one)
		}
	}

	hasRollups := func(one *series) bool { return len(one.runs) > 0 }
	if s.direct != nil && !slices.ContainsFunc(set.rest, hasRollups) {
		s.directSeries, set.rest = set.rest, nil
	}
	return set
}

// readPart reads the series into s.all, which is filled in even after an error. If this is the only
// batch and is local, it is split to use as many CPUs as several batches would.
func (s *batchSource) readPart(ctx context.Context, w window) error {
	b, size := s.batch, len(s.part)
	if b.alone && !b.mounted && w.samples(size) >= worthSplitting {
		size = (size + batchesAtOnce - 1) / batchesAtOnce
	}

	s.all = make([]series, len(s.part))
	positions := make([]int, len(s.part))
	for n := range positions {
		positions[n] = n
	}
	return eachPart(ctx, slices.Collect(slices.Chunk(positions, size)), func(ctx context.Context, some []int) error {
		addresses := make([]model.Address, len(some))
		for k, n := range some {
			addresses[k] = b.addresses[s.part[n]]
		}
		read, err := s.fetchJoined(ctx, addresses, b.earlier, w, b.owner.silent.Load())
		copy(s.all[some[0]:], read)
		return err
	})
}

// addDirect evaluates the series that bypassed the engine. It adds them in the order of the engine's
// results, since the order affects how a sum is rounded.
func (s *batchSource) addDirect(ctx context.Context, result *batchResult) (err error) {
	slices.SortFunc(s.directSeries, func(a, b *series) int { return labels.Compare(a.metric, b.metric) })
	var points []promql.FPoint
	for _, one := range s.directSeries {
		if points, err = s.direct.evaluate(ctx, points[:0], one.floats); err != nil {
			return s.engine.explain(ctx, err)
		}
		if len(points) > 0 {
			result.addPoints(s.batch, one.metric, points)
		}
	}
	return nil
}

// skips reports whether a series is left out of the result, for the consumer to read itself.
func (b *batch) skips(s *series) bool {
	failed := b.forConsumer && s.failure != ""
	incomplete := b.skipHoles && s.holes
	return failed || incomplete
}

// evaluateLocally evaluates some series of a batch from their samples, and adds them to the result. If
// they exceed the limit of samples, it evaluates them in halves.
func (r *reader) evaluateLocally(ctx context.Context, b *batch, part []int, result *batchResult) error {
	if len(part) == 0 {
		return nil
	}
	err := r.evaluatePart(ctx, b, part, result)
	if half := len(part) / 2; model.KindOf(err) == model.KindExhausted && half > 0 { // they have more samples than usual
		if err = r.evaluateLocally(ctx, b, part[:half], result); err == nil {
			err = r.evaluateLocally(ctx, b, part[half:], result)
		}
	}
	return err
}

func (r *reader) evaluatePart(ctx context.Context, b *batch, part []int, result *batchResult) error {
	from := &batchSource{reader: r, batch: b, part: part}
	prepared, err := r.engine.parseQuery(ctx, from, b.request)
	if err != nil {
		return r.engine.explain(ctx, err)
	}
	defer prepared.Close()
	from.uses = usesOf(prepared)
	from.direct = directOf(prepared)
	evaluated := prepared.Exec(ctx)
	defer r.release(from.all)
	if evaluated.Err != nil {
		return r.engine.explain(ctx, evaluated.Err)
	}

	for n, i := range part {
		result.members[i] = member{empty: true}
		if n < len(from.all) {
			s := &from.all[n]
			result.members[i] = member{gaps: s.gaps, failure: s.failure, sameTime: s.sameTime, empty: s.empty(), skipped: b.skips(s)}
			if s.failure == history.TimedOut {
				b.owner.silent.Store(true)
			}
		}
	}
	result.add(b, evaluated)
	return from.addDirect(ctx, result)
}

// add includes the values of single series in the totals of their groups.
func (r *batchResult) add(b *batch, evaluated *promql.Result) {
	switch values := evaluated.Value.(type) {
	case promql.Vector:
		for i := range values {
			r.totalOf(b, values[i].Metric).add(b.operation, 0, 1, values[i].F)
		}
	case promql.Matrix:
		for i := range values {
			r.addPoints(b, values[i].Metric, values[i].Floats)
		}
	}
}

func (r *batchResult) addPoints(b *batch, metric labels.Labels, points []promql.FPoint) {
	t := r.totalOf(b, metric)
	start := b.request.start.UnixMilli()
	step := max(1, b.request.step.Milliseconds())
	for _, p := range points {
		t.add(b.operation, int((p.T-start)/step), 1, p.F)
	}
}

// totalOf returns the total of the group that a series of the batch belongs to.
func (r *batchResult) totalOf(b *batch, metric labels.Labels) *total {
	i, _ := strconv.Atoi(metric.Get(memberLabel)) // every function of a batch keeps this label
	t := &r.totals[b.groups[i]]
	t.grow(b.request.steps())
	return t
}
