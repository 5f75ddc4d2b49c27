package query

import (
	"cmp"
	"context"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive/steps"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser/posrange"
	"github.com/prometheus/prometheus/storage"
	"golang.org/x/sync/errgroup"
)

const (
	// fetchedAtOnce is how many owners are asked at a time.
	fetchedAtOnce = 32
	// worthSplitting is the number of samples from which decoding them on another CPU helps.
	worthSplitting = 20_000
	// lastTime is the latest time that history can hold, in the year 2262.
	lastTime = math.MaxInt64 / 1_000_000
)

// querier provides the methods of storage.Querier other than Select.
type querier struct {
	storage.LabelQuerier // the engine never asks for labels
}

func (querier) Close() error { return nil }

// source is the storage.Queryable for one query. It gives the engine the series that one user may see.
type source struct {
	querier
	*reader
	request  queryRequest
	cost     *cost
	alerting bool // the query is that of an alert
	lenient  bool // gaps may get ReasonBrief

	delegation                   delegation
	delegates, couldDelegateMore bool // whether some function was pushed down, and whether another could have been

	points   int64 // about how many the selected series have at the query's steps
	reserved int64 // bytes of the engine's memory budget

	// Select is given only the matchers of a selector, so uses and aggregations are keyed by the first matcher.
	uses         map[*labels.Matcher]*selectorUse
	aggregations map[*labels.Matcher]*aggregation
	weighted     map[posrange.Pos]*weightedRange

	limited  func() []limitedSource
	alerts   alertReader
	naming   *naming
	mentions []*labels.Matcher
	pending  []*pending
	waiting  int    // the number of variables in pending
	finish   func() // reads the pending selectors

	err       error // of the first selector that failed
	series    int
	shortfall shortfall
	owners    map[tree.Hop]model.Path    // a selected context of each other node
	units     map[posrange.Pos][]measure // of the series of each selector

	coarsened bool // native histograms were given the bounds of classic ones
}

func (s *source) Querier(int64, int64) (storage.Querier, error) { return s, nil }

// Select finds the series of a selector. It reads them at once, unless they include metrics; see pending.
func (s *source) Select(ctx context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	// The engine asks for every selector before it looks at an error.
	if s.err = cmp.Or(s.err, ctx.Err()); s.err != nil {
		return storage.ErrSeriesSet(s.err)
	}
	used := s.uses[matchers[0]]
	p := &pending{source: s, window: windowOf(hints), at: used.selector.PosRange.Start, aggregation: s.aggregations[matchers[0]]}
	if s.generatesAlerts(ctx, matchers) {
		p.rest, s.err = s.selectAlerts(ctx, p.window, matchers)
		return p
	}
	if s.err != nil {
		return p
	}

	if a := p.aggregation; a != nil {
		p.at = a.position
		p.found, s.err = s.variables(ctx, a.from, a.until, maxAggregated-s.waiting, p.at, a.matchers)
	} else if p.until > p.from && s.selectsNative(matchers) {
		p.found, s.err = p.selectNative(ctx, matchers)
		s.series += len(p.found)
	} else if p.until > p.from {
		p.found, s.err = s.variables(ctx, p.from-s.weighted[p.at].reach(), p.until, MaxSeries-s.series, p.at, matchers)
		s.series += len(p.found)
		p.steps = used.steps(hints)
		if s.weighted[p.at] == nil {
			p.delegated = s.delegate(used, hints, len(p.found))
		}
	}
	if s.err == nil && p.aggregation == nil {
		s.err = s.admitSeries(ctx, len(p.found))
	}

	s.noteOwners(p.found)
	if s.err == nil && slices.ContainsFunc(p.found, func(v variable) bool { return v.metric != nil }) {
		s.pending = append(s.pending, p)
		s.waiting = s.waiting + len(p.found)
		s.finish = func() { s.readPending(ctx) }
	} else if s.err == nil {
		s.err = p.read(ctx)
	}
	return p
}

func (s *source) noteOwners(found []variable) {
	if s.owners == nil {
		s.owners = map[tree.Hop]model.Path{}
	}
	for i, v := range found {
		if v.mounted && (i == 0 || v.owner.Node != found[i-1].owner.Node) {
			s.owners[v.owner] = v.path
		}
	}
}

// skewWarnings names the nodes of selected series whose clocks differ from this one's.
func (s *source) skewWarnings() (texts []string) {
	for _, path := range s.owners {
		if text := s.engine.cfg.History.SkewWarning(path); text != "" {
			texts = append(texts, text)
		}
	}
	slices.Sort(texts)
	return texts[:min(len(texts), maxGapWarnings)]
}

// pending is the result of a selector. The labels of its metrics depend on the metrics of all other
// selectors, so it is read only when the engine has asked for all selectors and begins to iterate.
type pending struct {
	seriesSet
	window
	source      *source
	at          posrange.Pos
	aggregation *aggregation
	delegated   *delegated
	found       []variable
	native      bool              // found may have anchors of native histograms
	bounds      []*labels.Matcher // the matchers on le, if native is set
}

func (p *pending) Next() bool {
	if s := p.source; len(s.pending) > 0 {
		s.finish()
	}
	return p.source.err == nil && p.seriesSet.Next()
}

func (p *pending) Err() error { return p.source.err }

func (p *pending) read(ctx context.Context) (err error) {
	p.source.shortfall.tracer.enter(p.at)
	if p.aggregation != nil {
		p.rest, err = p.source.aggregate(ctx, p.aggregation, p.found)
	} else if p.native {
		p.rest, err = p.fetchNative(ctx)
	} else if weighted := p.source.weighted[p.at]; weighted != nil {
		p.rest, err = p.readMeans(ctx, weighted)
	} else if p.delegated != nil {
		p.rest, err = p.readDelegated(ctx)
	} else {
		p.rest, err = p.source.selectSamples(ctx, p.window, p.at, p.found)
	}
	p.found = nil
	slices.SortFunc(p.rest, func(a, b *series) int { return labels.Compare(a.metric, b.metric) })
	return err
}

func (s *source) readPending(ctx context.Context) {
	var selected [][]variable
	for _, p := range s.pending {
		selected = append(selected, p.found)
	}
	s.naming.apply(selected...)
	for i := 0; i < len(s.pending) && s.err == nil; i++ {
		s.err = s.pending[i].read(ctx)
	}
	s.pending = nil
}

// window is the time range that a selector reads, and how the query uses it.
type window struct {
	from, until int64
	length      int64  // of a range selector; 0 for an instant selector
	function    string // the nearest one around the selector
	steps       steps.Grid
}

// samples estimates how many samples a number of series have in the window.
func (w *window) samples(series int) int64 {
	return int64(series) * ((w.until - w.from) / usualInterval)
}

func windowOf(hints *storage.SelectHints) window {
	from := hints.Start
	if hints.Range == 0 {
		from += lookback.Milliseconds() - 1 // history adds the last sample before the range by itself
	}
	return window{from: min(max(from, 1), lastTime-1), until: min(hints.End, lastTime-1) + 1, length: hints.Range, function: hints.Func}
}

// variables returns the variables that a selector matches, including removed ones with history in the range.
func (s *source) variables(ctx context.Context, from, until int64, limit int, at posrange.Pos, matchers []*labels.Matcher) ([]variable, error) {
	s.shortfall.tracer.enter(at)
	found := &selection{}
	for _, sel := range s.engine.selectorsOf(slices.Concat(matchers, s.mentions)) {
		if err := s.gather(ctx, sel, from, until, limit, found); err != nil {
			return nil, err
		}
		if sel.mode != asVariables || len(found.list) > 0 {
			s.noteLeftOut(sel, from, until)
		}
		if len(found.list) > limit {
			return nil, errTooManySeries(limit)
		} else if len(found.list) > 0 && sel.histogram == "" {
			break
		}
	}
	return found.list, checkWork(float64(len(found.list))*s.cost.perSeries[at], model.KindExhausted)
}

// gather adds the live and the removed variables of one selector to found. It stops soon after the limit.
func (s *source) gather(ctx context.Context, sel *selector, from, until int64, limit int, found *selection) (err error) {
	s.engine.eachLive(s.who, sel, func(v *variable) bool {
		found.add(v)
		return len(found.list) <= limit
	})
	// A query for "now" finds nothing that is gone.
	if len(found.list) <= limit && ctx.Value(existingKey{}) == nil && from < s.engine.cfg.Now().UnixMilli()-queryDelay {
		err = s.engine.eachRemoved(ctx, s.who, sel, from, until, func(v *variable, doubtful bool) {
			if doubtful {
				s.shortfall.add(*v, []gap{{reasonTags, from, until}})
			} else {
				found.add(v)
			}
		}, func(r *history.Removed, at origin) {
			s.noteRemovedGap(sel, r, at, max(from, r.From), min(until, r.Until))
		})
		for _, mount := range s.engine.cfg.History.Unlisted() {
			if i := slices.IndexFunc(found.list, func(v variable) bool { return mount.Contains(v.path) }); i >= 0 {
				s.shortfall.add(found.list[i], []gap{{reasonUnlisted, from, until}})
			}
		}
	}
	return err
}

// selectSamples reads the samples of the variables, and returns the labeled series that have any.
func (s *source) selectSamples(ctx context.Context, w window, at posrange.Pos, found []variable) ([]*series, error) {
	found, earlier := joinTwins(found, w.from, w.until)
	all := make([]*series, len(found))
	err := eachPart(ctx, inParallel(byOwner(found), w), func(ctx context.Context, part []int) error {
		read, err := s.fetchJoined(ctx, addressesOf(found, part), earlier, w, false)
		for n := range read {
			all[part[n]] = &read[n]
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.label(all, found, w, at), nil
}

// eachPart calls do for up to fetchedAtOnce parts at a time, until one fails.
func eachPart(ctx context.Context, parts [][]int, do func(context.Context, []int) error) error {
	if len(parts) == 1 { // growing the stack of a new goroutine would take a tenth of a small query's time
		return do(ctx, parts[0])
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(fetchedAtOnce)
	for _, part := range parts {
		group.Go(func() error { return do(ctx, part) })
	}
	return group.Wait()
}

// inParallel splits the variables of each owner if it has so much to decode that more CPUs help.
func inParallel(owners [][]int, w window) (parts [][]int) {
	const maxParts = 4 // of one owner
	for _, indexes := range owners {
		n := int(max(1, min(w.samples(len(indexes))/worthSplitting, maxParts, int64(fetchedAtOnce/len(owners)))))
		parts = slices.AppendSeq(parts, slices.Chunk(indexes, (len(indexes)+n-1)/n))
	}
	return parts
}

// label records the gaps of a selector's series, and returns those with samples, with their labels set.
func (s *source) label(all []*series, found []variable, w window, at posrange.Pos) []*series {
	kept := all[:0]
	for i, one := range all {
		gaps := s.markBrief(one.gaps, w.from, w.until)
		s.shortfall.noteMember(found[i], member{gaps: gaps, failure: one.failure, sameTime: one.sameTime, empty: one.empty()})
		if !one.empty() {
			one.metric = found[i].labels()
			kept = append(kept, one)
			if found[i].Unit != "" {
				s.units[at] = append(s.units[at], measure{metric: one.metric, unit: found[i].Unit})
			}
		}
	}
	s.shortfall.endSelector()
	return kept
}

// byOwner groups the indexes of variables by their owners.
func byOwner(found []variable) (parts [][]int) {
	numbers := map[model.NodeID]int{}
	n := 0
	for i := range found {
		if i == 0 || found[i].origin != found[i-1].origin {
			var known bool
			if n, known = numbers[found[i].owner.Node]; !known {
				n = len(parts)
				parts = append(parts, nil)
				numbers[found[i].owner.Node] = n
			}
		}
		parts[n] = append(parts[n], i)
	}
	return parts
}

func addressesOf(found []variable, part []int) []model.Address {
	addresses := make([]model.Address, len(part))
	for n, i := range part {
		addresses[n] = found[i].address()
	}
	return addresses
}
