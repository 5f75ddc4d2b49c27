package receiver

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"
	"unique"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/droppedseries"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/value"
)

const (
	// An ended series keeps its context until forget_after. To bound
	// memory, a receiver has at most endedFactor times max_series contexts, and never more than
	// maxContexts.
	endedFactor, maxContexts = 25, 1_000_000
	// leftOutFor is how long a series counts as left out after its last rejected sample.
	leftOutFor = 15 * time.Minute
	maxLeftOut = 100_000
)

var leftOutSeed = maphash.MakeSeed()

// limit counts the series of a receiver that have not ended, and those that it had to leave out.
type limit struct {
	active     int
	cause      string                // why a series was last left out
	leftOut    map[uint64]rejection  // by the hash of its key
	overflowed int64                 // when leftOut was last too full for a series; 0 if that has expired
	described  devices.LeftOut       // caches leftOutMetrics; empty if it has to be rebuilt
	earliest   int64                 // the time of the oldest sample rejected since storeLeftOut; 0 for none
	stored     *droppedseries.Report // the last stored report; nil after a start
}

// rejection is the last rejected sample of a series.
type rejection struct {
	at     int64
	metric unique.Handle[[2]string] // its name, and its standard name
}

func (l *limit) setActive(s *series, active bool) {
	active = active && s.latest.Quality != devices.QualityAbsent
	if active && !s.active {
		l.active++
	} else if !active && s.active {
		l.active--
	}
	s.active = active
}

func contextLimit(receiver *tree.Context) int {
	return min(maxContexts, endedFactor*int(receiver.SettingNamed("max_series").Int64()))
}

// admit returns the new series of a batch that fit within the limits, with their units. A series
// that has already ended does not count against max_series, and an existing one is never rejected.
func (x *index) admit(receiver *tree.Context, batch *wire.Batch, unknown []int, now, hold int64) map[wire.Key]string {
	units, counted := map[wire.Key]string{}, map[wire.Key]bool{}
	capacity := int(receiver.SettingNamed("max_series").Int64()) - x.active
	contexts := contextLimit(receiver) - len(x.series)
	for _, i := range unknown {
		s := &batch.Series[i]
		if x.legacySeries(s.Key) != nil {
			units[s.Key] = s.Unit
			continue
		}
		_, admitted := units[s.Key]
		current := slices.ContainsFunc(s.Samples, func(sample wire.Sample) bool { return sample.Time+hold > now && !value.IsStaleNaN(sample.Value) })
		overLimit := len(units) >= contexts || current && len(counted) >= capacity
		if !admitted && overLimit {
			continue
		}
		if admitted && s.Quality != model.QualityGood { // a marker does not describe its series
			continue
		}
		units[s.Key] = s.Unit
		if current {
			counted[s.Key] = true
		}
		x.noteAdmitted(s.Key)
	}
	return units
}

// rejectOverLimit rejects the samples of a series that did not fit within the limits.
func (x *index) rejectOverLimit(receiver *tree.Context, batch *wire.Batch, s *wire.Series, now int64) {
	if len(x.series) >= contextLimit(receiver) {
		x.cause = fmt.Sprintf("%s has %d series with those that have ended, which is its limit: shorten forget_after or raise max_series", receiver.Path, len(x.series))
	} else {
		x.cause = fmt.Sprintf("%s has %d active series, which is its max_series", receiver.Path, receiver.SettingNamed("max_series").Int64())
	}
	batch.Reject(len(s.Samples), x.cause)
	x.noteLeftOut(s.Key, s.Naming.Metric(), now)
	for _, sample := range s.Samples {
		if sample.Time > 0 {
			x.earliest = min(cmp.Or(x.earliest, now), sample.Time)
		}
	}
}

// storeLeftOut stores what is left out and since when, if that has changed.
func (x *index) storeLeftOut(ctx context.Context, receiver *tree.Context, now int64) error {
	if x.stored == nil { // what was rejected before the start could still be valid
		hold := receiver.SettingNamed("stale_after").Duration().Milliseconds()
		if err := x.storeReport(ctx, receiver, droppedseries.Report{Ended: now + hold}); err != nil {
			return err
		}
	}

	report := droppedseries.Report{Series: x.leftOutMetrics(), From: cmp.Or(x.earliest, now), Ended: now}
	if report.Series != x.stored.Series || report.From < x.stored.From {
		if err := x.storeReport(ctx, receiver, report); err != nil {
			return err
		}
	}
	x.earliest = 0
	return nil
}

func (x *index) storeReport(ctx context.Context, receiver *tree.Context, report droppedseries.Report) error {
	changes, err := report.Changes(x.cfg.Tree, receiver.Path, x.cfg.Commits.NewID)
	if len(changes) > 0 {
		err = x.commit(ctx, receiver, changes)
	}
	if err == nil {
		x.stored = &report
	}
	return err
}

func (l *limit) noteAdmitted(key wire.Key) {
	if hash := maphash.Comparable(leftOutSeed, key); l.leftOut[hash].at != 0 {
		delete(l.leftOut, hash)
		l.described = ""
	}
}

func (l *limit) noteLeftOut(key wire.Key, m *wire.Metric, now int64) {
	if l.leftOut == nil {
		l.leftOut = map[uint64]rejection{}
	}

	hash := maphash.Comparable(leftOutSeed, key)
	switch last, known := l.leftOut[hash]; {
	case known:
		l.leftOut[hash] = rejection{now, last.metric}
	case len(l.leftOut) < maxLeftOut:
		name, _ := key.Split()
		l.leftOut[hash] = rejection{now, unique.Make([2]string{buckets.QueryName(name), buckets.QueryName(cmp.Or(m.StandardOf(key), name))})}
		l.described = ""
	default:
		l.overflowed = now
	}
}

// leftOutMetrics describes the series that are left out, for the warnings of queries.
func (l *limit) leftOutMetrics() devices.LeftOut {
	if l.overflowed != 0 {
		return "*"
	}

	if l.described == "" {
		metrics := map[string]bool{}
		for _, r := range l.leftOut {
			for _, name := range r.metric.Value() {
				metrics[name] = true
			}
		}
		l.described = devices.NewLeftOut(slices.Collect(maps.Keys(metrics)), nil)
	}
	return l.described
}

func (l *limit) expire(now int64) {
	oldest := now - leftOutFor.Milliseconds()
	maps.DeleteFunc(l.leftOut, func(_ uint64, r rejection) bool { return r.at < oldest })
	l.described = ""
	if l.overflowed < oldest {
		l.overflowed = 0
	}
}
