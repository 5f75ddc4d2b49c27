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
	// A node that failed halfway is left out whole.
	kept := all[:0]
	for i := range all {
		if len(all[i].Floats) > 0 && !s.isMissing(found[i].owner.Node) {
			kept = append(kept, all[i])
		}
	}
	slices.SortFunc(kept, func(a, b promql.Series) int { return labels.Compare(a.Metric, b.Metric) })
	return &seriesSet{rest: kept}
}

func (s *source) isMissing(node model.NodeID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.missing) > 0 && slices.ContainsFunc(s.missing, func(m *apiv1.MissingNode) bool { return m.GetId() == node.String() })
}

// fetch reads the series of one owner, page by page.
func (s *source) fetch(ctx context.Context, found []variable, part []int, from, until int64, into []promql.Series) error {
	next := slices.Repeat([]int64{from}, len(part))
	for len(part) > 0 && !s.isMissing(found[part[0]].owner.Node) {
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
			if err := s.add(&into[i], &found[i], &pages[j]); err != nil {
				return err
			}
			if pages[j].Next != 0 {
				part, next = append(part, i), append(next, pages[j].Next)
			}
		}
		part, next = part[n:], next[n:]
	}
	return nil
}

// add appends a page. Whatever is not a good sample becomes a stale marker, which ends the series.
func (s *source) add(to *promql.Series, v *variable, page *history.Series) error {
	missing := page.Failure != "" && page.Failure != history.NotFound && !s.isMissing(v.owner.Node)
	if page.Failure != "" {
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
	if missing {
		s.missing = append(s.missing, history.Missing(v.owner, v.path, page.Failure))
	}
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
