package query

import (
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"
)

// series is what was read of one variable, or the result of an aggregation for one group.
type series struct {
	metric labels.Labels
	runs   []run // made from rollups; before floats
	floats []promql.FPoint
	// histograms is set instead of runs and floats for a native histogram.
	histograms []promql.HPoint

	gaps     []gap
	missed   []cadence.Hole
	earlier  gap    // the value of bad before the last point
	badSince int64  // the time of that point
	bad      gap    // from the first to the last time in which it was not good; no reason if it always was
	failure  string // why its owner is missing
	state    archive.Result
	next     int64 // where the next page begins
	held     int   // the samples that it counts against the limit

	sameTime int64 // as in archive.Result, if the series is summed

	found, removed bool
	inGap          bool // its last point begins the last element of gaps
	inBad          bool // its last point is a value that is not good
	heldBack       bool // its last point says that its recording rule holds it back
	unread         bool // bad is only the wait for its first reading
	holes          bool // a copy could add to it
	evaluated      bool // floats are the results of a function over samples that it had
}

func (s *series) empty() bool { return len(s.floats)+len(s.runs) == 0 && !s.evaluated }

func (s *series) Labels() labels.Labels { return s.metric }

func (s *series) Iterator(old chunkenc.Iterator) chunkenc.Iterator {
	if s.histograms != nil {
		return promql.NewStorageSeries(promql.Series{Histograms: s.histograms}).Iterator(nil)
	}

	it, reusable := old.(*iterator)
	if !reusable {
		it = &iterator{}
	}
	*it = iterator{Iterator: chunkenc.NewNopIterator(), runs: s.runs, floats: s.floats}
	return it
}

// iterator generates the samples of runs as they are needed, so that they take no memory.
type iterator struct {
	chunkenc.Iterator // there are no histograms and no errors

	runs   []run
	done   int64 // samples of the first run
	floats []promql.FPoint
	at     promql.FPoint
	typ    chunkenc.ValueType
}

func (it *iterator) Next() chunkenc.ValueType {
	switch it.typ = chunkenc.ValFloat; {
	case len(it.runs) > 0:
		it.at = it.runs[0].sample(it.done)
		it.done++
		if it.done == it.runs[0].count {
			it.runs, it.done = it.runs[1:], 0
		}
	case len(it.floats) > 0:
		it.at, it.floats = it.floats[0], it.floats[1:]
	default:
		it.typ = chunkenc.ValNone
	}
	return it.typ
}

// millis keeps go vet from mistaking Seek for that of io.Seeker.
type millis = int64

func (it *iterator) Seek(t millis) chunkenc.ValueType {
	if it.typ == chunkenc.ValFloat && it.at.T >= t {
		return it.typ
	}
	for len(it.runs) > 0 && it.runs[0].until < t {
		it.runs, it.done = it.runs[1:], 0
	}
	for len(it.runs) == 0 && len(it.floats) > 0 && it.floats[0].T < t {
		it.floats = it.floats[1:]
	}
	for it.Next() == chunkenc.ValFloat && it.at.T < t {
		continue
	}
	return it.typ
}

func (it *iterator) At() (int64, float64) { return it.at.T, it.at.F }
func (it *iterator) AtT() int64           { return it.at.T }

type seriesSet struct {
	at       *series
	rest     []*series
	warnings annotations.Annotations
}

func (s *seriesSet) Next() bool {
	if len(s.rest) == 0 {
		return false
	}
	s.at, s.rest = s.rest[0], s.rest[1:]
	return true
}

func (s *seriesSet) At() storage.Series                { return s.at }
func (*seriesSet) Err() error                          { return nil }
func (s *seriesSet) Warnings() annotations.Annotations { return s.warnings }
