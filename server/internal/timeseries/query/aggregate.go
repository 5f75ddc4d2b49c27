package query

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"golang.org/x/sync/errgroup"
)

const (
	// batchesAtOnce is how many batches of one owner are evaluated at a time.
	batchesAtOnce = 2
	// A batch is sized to hold about batchSamples samples, assuming that its series have one every
	// usualInterval milliseconds.
	batchSamples, usualInterval = 500_000, 15_000
	// maxBatchValues bounds a batch's groups times its steps, so that its result fits in a message.
	maxBatchValues = 100_000
)

// groups accumulates the result of an aggregation.
type groups struct {
	groupOf []int32         // the number of each variable's group
	metrics []labels.Labels // the labels of each group

	mu     sync.Mutex // guards the fields below, and the source's shortfall and units
	totals []total
	units  map[groupUnit]bool
}

type groupUnit struct {
	group int32
	unit  string
}

// groupsOf assigns the variables to the groups of an aggregation's by or without clause.
func groupsOf(found []variable, a *aggregation) *groups {
	g := &groups{groupOf: make([]int32, len(found)), units: map[groupUnit]bool{}}
	numbers := map[string]int32{}
	byName := !a.without && slices.Contains(a.grouping, labelName)
	builder := labels.NewBuilder(labels.EmptyLabels())
	var key []byte
	for i := range found {
		v := &found[i]
		if i > 0 && v.origin == found[i-1].origin && !byName {
			g.groupOf[i] = g.groupOf[i-1]
			continue
		}
		var metric labels.Labels
		if a.without {
			metric = grouped(v.labels(), a.grouping, true)
		} else {
			builder.Reset(labels.EmptyLabels())
			for _, name := range a.grouping {
				builder.Set(name, v.label(name))
			}
			metric = builder.Labels()
		}
		key = metric.Bytes(key)
		number, known := numbers[string(key)]
		if !known {
			number = int32(len(g.metrics))
			numbers[string(key)] = number
			g.metrics = append(g.metrics, metric)
		}
		g.groupOf[i] = number
	}
	g.totals = make([]total, len(g.metrics))
	return g
}

// aggregate evaluates an aggregation in batches. Each batch is pushed down to its owner if possible.
func (s *source) aggregate(ctx context.Context, a *aggregation, found []variable) ([]*series, error) {
	found, earlier := joinTwins(found, a.from, a.until)
	g := groupsOf(found, a)
	s.series += len(g.metrics)
	if s.series > MaxSeries {
		return nil, errTooManySeries(MaxSeries)
	}

	template := batch{request: s.request, operation: a.operation, earlier: earlier}
	template.request.text = a.expression
	all := &batches{reader: s.reader, template: template, span: a.until - a.from, found: found, groupOf: g.groupOf}
	all.collect = func(members []int, numbers []int32, result *batchResult) error {
		return s.collect(a, g, found, members, numbers, result)
	}
	if err := eachOwner(ctx, found, all.evaluate); err != nil {
		return nil, err
	}
	s.shortfall.endSelector()
	return g.series(a.operation, &s.request), nil
}

// batches evaluates an expression for many variables, a few at a time.
type batches struct {
	*reader
	template batch
	span     int64 // the length of the time range that is read, in milliseconds
	found    []variable
	groupOf  []int32
	// collect receives the result of a batch, with the indexes of its variables in found and the
	// numbers of its groups in the query.
	collect func(members []int, numbers []int32, result *batchResult) error
}

// evaluate splits the variables of one owner into batches, and evaluates those. part holds their indexes.
func (all *batches) evaluate(ctx context.Context, part []int) error {
	steps := all.template.request.steps()
	samples := min(batchSamples, all.engine.cfg.MaxSamples/10)
	size := max(1, min(history.MaxAddresses, samples/max(steps, int(all.span/usualInterval))))
	state, alone := &ownerState{}, len(part) <= size
	running, ctx := errgroup.WithContext(ctx)
	running.SetLimit(batchesAtOnce)
	for len(part) > 0 && ctx.Err() == nil {
		b := all.template
		b.mounted, b.owner = all.found[part[0]].mounted, state
		b.alone = alone
		var numbers []int32 // for each group of the batch, its number in the query
		local := map[int32]uint32{}
		for _, i := range part[:min(size, len(part))] {
			group := all.groupOf[i]
			if _, known := local[group]; !known {
				if (len(numbers)+1)*steps > maxBatchValues {
					break
				}
				local[group] = uint32(len(numbers))
				numbers = append(numbers, group)
			}
			b.groups = append(b.groups, local[group])
		}
		members := part[:len(b.groups)]
		part = part[len(members):]
		b.addresses = addressesOf(all.found, members)
		running.Go(func() error {
			result, err := all.evaluateBatch(ctx, &b)
			if err != nil {
				return err
			}
			return all.collect(members, numbers, result)
		})
	}
	if err := running.Wait(); err != nil || len(part) == 0 {
		return err
	}
	return ctx.Err()
}

// ownerState is what the batches of one owner have found out about it.
type ownerState struct {
	silent   atomic.Bool // it did not answer in time
	declined atomic.Bool // it cannot evaluate batches
}

// collect adds the result of a batch to that of the aggregation.
func (s *source) collect(a *aggregation, g *groups, found []variable, members []int, numbers []int32, result *batchResult) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for n, number := range numbers {
		part := &result.totals[n]
		if g.totals[number].counts == nil {
			if err := s.reserve(len(part.counts)); err != nil {
				return err
			}
		}
		g.totals[number].merge(a.operation, part)
	}
	for n, i := range members {
		m := &result.members[n]
		m.gaps = s.markBrief(m.gaps, a.from, a.until)
		s.shortfall.noteMember(found[i], *m)
		if key := (groupUnit{g.groupOf[i], found[i].Unit}); key.unit != "" && !m.empty && !g.units[key] {
			g.units[key] = true
			s.units[a.position] = append(s.units[a.position], measure{metric: g.metrics[key.group], unit: key.unit})
		}
	}
	return nil
}

// series returns the result. Where a group has no value, a stale marker ends the previous value.
func (g *groups) series(operation string, q *queryRequest) (all []*series) {
	start := q.start.UnixMilli()
	step := q.step.Milliseconds()
	for number := range g.totals {
		t := &g.totals[number]
		if t.counts == nil {
			continue
		}
		s := &series{metric: g.metrics[number], floats: make([]promql.FPoint, len(t.counts))}
		for i := range s.floats {
			s.floats[i] = promql.FPoint{T: start + int64(i)*step, F: t.result(operation, i)}
		}
		all = append(all, s)
		*t = total{}
	}
	return all
}
