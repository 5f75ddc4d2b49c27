package query

import (
	"context"
	"math"
	"slices"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/history"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
	"golang.org/x/sync/errgroup"
)

const (
	// fetchedAtOnce is how many owners are asked at a time.
	fetchedAtOnce = 32
	// lastTime is the latest that history has, in the year 2262.
	lastTime = math.MaxInt64 / 1_000_000
)

// source gives the engine the series of one query, as far as one user may see them.
type source struct {
	storage.LabelQuerier // the engine never asks for labels
	engine               *Engine
	who                  access.Principal
	series               int

	mu      sync.Mutex // guards the fields below
	samples int
	missing []*apiv1.MissingNode
}

func (s *source) Querier(int64, int64) (storage.Querier, error) { return s, nil }

func (s *source) Close() error { return nil }

func (s *source) Select(ctx context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	found, err := s.engine.find(s.who, maxSeries-s.series, matchers)
	if err != nil {
		return storage.ErrSeriesSet(err)
	}
	s.series += len(found)
	from := hints.Start
	if hints.Range == 0 {
		from += lookback.Milliseconds() - 1 // history adds the last sample before the range by itself
	}
	from, until := min(max(from, 1), lastTime-1), min(hints.End, lastTime-1)+1
	if until <= from {
		return storage.EmptySeriesSet()
	}
	all := make([]promql.Series, len(found))
	byOwner := map[model.NodeID][]int{}
	for i := range found {
		all[i].Metric = found[i].labels()
		byOwner[found[i].owner.Node] = append(byOwner[found[i].owner.Node], i)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(fetchedAtOnce)
	for _, part := range byOwner {
		group.Go(func() error { return s.fetch(ctx, found, part, from, until, all) })
	}
	if err := group.Wait(); err != nil {
		return storage.ErrSeriesSet(err)
	}
	kept := slices.DeleteFunc(all, func(s promql.Series) bool { return len(s.Floats) == 0 })
	slices.SortFunc(kept, func(a, b promql.Series) int { return labels.Compare(a.Metric, b.Metric) })
	return &seriesSet{rest: kept}
}

// noteMissing names the owner of a variable, once.
func (s *source) noteMissing(v *variable, failure string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(s.missing, func(m *apiv1.MissingNode) bool { return m.GetId() == v.owner.Node.String() }) {
		s.missing = append(s.missing, history.Missing(v.owner, v.path, failure))
	}
}

// fetch reads the series of one owner, page by page. If the owner is missing, only those that have
// a copy are left: the others are left out whole, even if it failed halfway.
func (s *source) fetch(ctx context.Context, found []variable, all []int, from, until int64, into []promql.Series) error {
	part, next := slices.Clone(all), slices.Repeat([]int64{from}, len(all))
	failure, copied := "", map[int]bool{}
	// Waiting for a silent node again would cost the query the answers of the others.
	for len(part) > 0 && failure != history.TimedOut {
		n := min(len(part), history.MaxAddresses)
		q := &history.Request{From: slices.Clone(next[:n]), Until: until, Limit: history.MaxSamples}
		for _, i := range part[:n] {
			q.Addresses = append(q.Addresses, model.Address{Path: found[i].path, Name: found[i].Name})
		}
		pages, err := s.engine.cfg.History.Fetch(ctx, s.who, q)
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		for j := range pages {
			i := part[j]
			if f := pages[j].Failure; f != "" && f != history.NotFound {
				failure, copied[i] = f, pages[j].Copied && pages[j].Next == 0
			}
			if err := s.add(&into[i], &pages[j]); err != nil {
				return err
			}
			if pages[j].Next != 0 {
				part, next = append(part, i), append(next, pages[j].Next)
			}
		}
		part, next = part[n:], next[n:]
	}
	if failure != "" {
		s.noteMissing(&found[all[0]], failure)
		for _, i := range all {
			if !copied[i] {
				into[i].Floats = nil
			}
		}
	}
	return nil
}

// add appends a page. Whatever is not a good sample becomes a stale marker, which ends the series.
func (s *source) add(to *promql.Series, page *history.Series) error {
	if page.Failure != "" && !page.Copied {
		to.Floats = nil
	}
	to.Floats = slices.Grow(to.Floats, len(page.Points))
	for _, p := range page.Points {
		if n := len(to.Floats); n > 0 && p.Time <= to.Floats[n-1].T {
			continue // each page begins with the sample before it
		}
		number := math.Float64frombits(value.StaleNaN)
		if p.Good() {
			number = p.Number(page.Type)
		}
		to.Floats = append(to.Floats, promql.FPoint{T: p.Time, F: number})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.samples += len(page.Points); s.samples > maxSamples {
		return errTooManySamples()
	}
	return nil
}

type seriesSet struct {
	at   promql.Series
	rest []promql.Series
}

func (s *seriesSet) Next() bool {
	if len(s.rest) == 0 {
		return false
	}
	s.at, s.rest = s.rest[0], s.rest[1:]
	return true
}

func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.at) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }
