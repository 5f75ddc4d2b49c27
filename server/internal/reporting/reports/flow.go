package reports

import (
	"time"

	"banyan/model"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
)

// flowFeed is a replayer that feeds a tally.Flow: a meter whose consumption is summed from all readings.
type flowFeed struct {
	*tally.Flow
	typ   model.Type
	scale float64
	sums  bool // its readings are amounts

	previous archive.Point
}

func (f *flowFeed) point(p archive.Point, _ int64) error {
	uncounted := f.sums && p.Repeats(f.previous)
	f.previous = p

	switch at := time.UnixMilli(p.Time); {
	case uncounted:
	case p.Good():
		f.Reading(at, p.Number(f.typ)*f.scale)
	case p.Code == archive.GapNoData:
		f.Expire(at)
	default:
		f.Gap(at)
	}
	return nil
}

func (f *flowFeed) rollups(part rollups) error {
	previous := &archive.Bucket{}
	for i := range part.buckets {
		b := &part.buckets[i]
		if b.Count == 0 || b.Begin < b.FirstTime {
			f.Gap(time.UnixMilli(b.Begin))
		}
		if b.Count > 0 {
			f.Add(f.runOf(b, innerArea(previous, b, part.step)))
		}
		if b.Count > 0 && !b.Holds { // it does not say for how long its last sample held
			f.Gap(time.UnixMilli(b.ReadTime))
		}
		previous = b
	}
	return nil
}

func (f *flowFeed) runOf(b *archive.Bucket, area float64) tally.Run {
	run := tally.Run{
		First: tally.Reading{At: time.UnixMilli(b.FirstTime), Value: b.First * f.scale},
		Last:  tally.Reading{At: time.UnixMilli(b.ReadTime), Value: b.Last * f.scale},
		Count: b.Count, Sum: b.Sum, Increase: b.Increase, Integral: area * f.scale / archive.Hour, Interrupted: b.Gap,
	}
	if b.Estimated {
		run.Doubts = tally.Estimated
	}
	return run
}

// innerArea is the Area of a rollup between its first and its last sample; an estimate if it has a gap.
func innerArea(previous, b *archive.Bucket, step int64) float64 {
	if b.Gap {
		return b.Mean() * float64(b.ReadTime-b.FirstTime)
	}

	area := b.Area - b.Last*float64(b.Time+step-b.ReadTime)
	if previous.Holds {
		area -= previous.Last * float64(b.FirstTime-b.Time)
	}
	return area
}
