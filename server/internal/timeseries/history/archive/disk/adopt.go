package disk

import (
	"context"
	"errors"
	"math"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Coarse holds the rollups for the time range in which a series no longer has samples.
type Coarse struct {
	Days, Hours                  []byte // as EncodeRollups writes them; nil if there are none
	Expired, HoursFrom, KeptFrom int64
}

// CoarseOf returns the rollups of a numeric series that cannot be computed from its samples.
func (d *DB) CoarseOf(ctx context.Context, s Series) (c Coarse, err error) {
	if s.Expired == 0 {
		return c, nil
	}
	r, err := ReachOf(ctx, d.SQL, s)
	c = Coarse{Expired: s.Expired, HoursFrom: r.HoursFrom, KeptFrom: r.KeptFrom}
	for _, l := range r.Parts(s.Expired + 1) {
		var rows []Bucket
		err = errors.Join(err, l.Scan(ctx, d, &s, 0, l.Until, func(b Bucket) bool { rows = append(rows, b); return true }))
		if len(rows) > 0 && l.Step == Day {
			c.Days = codec.EncodeRollups(rows)
		} else if len(rows) > 0 {
			c.Hours = codec.EncodeRollups(rows)
		}
	}
	return c, err
}

// Adopt stores another member's rollups where they hold more information than the local ones.
func (tx *Tx) Adopt(ctx context.Context, key Key, c Coarse) (err error) {
	var rows [2][]Bucket
	for i, data := range [][]byte{c.Days, c.Hours} {
		if len(data) > 0 && err == nil {
			rows[i], err = codec.DecodeRollups(data, math.MaxInt)
		}
	}
	if err != nil || len(rows[0])+len(rows[1]) == 0 {
		return err
	}
	return tx.adopt(ctx, key, c, rows[0], rows[1])
}

// adopt is Adopt for decoded rollups.
func (tx *Tx) adopt(ctx context.Context, key Key, c Coarse, daily, hourly []Bucket) error {
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil || s.ID == 0 {
		return err
	}
	if err := tx.RollUp(ctx, &s, key.Type, max(codec.RoundUp(c.Expired+1, Hour), c.HoursFrom)-1, 0); err != nil {
		return err
	}

	r, err := ReachOf(ctx, tx, s)
	if err != nil {
		return err
	}
	if c.HoursFrom > r.HoursFrom {
		// The other member has only daily rollups where this one has hourly ones. Switch to the daily
		// ones only if they cover more samples.
		lacking := CountOf(daily)
		for _, l := range r.Parts(c.HoursFrom) {
			err = l.replace(ctx, tx, &s, 0, l.Until-1, func(own []Bucket) []Bucket {
				lacking -= CountOf(between(own, c.KeptFrom-c.KeptFrom%Day, l.Until))
				return own
			})
			if err != nil {
				return err
			}
		}
		if lacking <= 0 {
			daily = nil
		} else {
			r.HoursFrom = c.HoursFrom
			if err := tx.shortenHours(ctx, &s, key.Type, c.HoursFrom-1); err != nil {
				return err
			}
			if err := tx.noteReach(ctx, s.ID, reach{c.HoursFrom, max(r.KeptFrom, c.KeptFrom)}); err != nil {
				return err
			}
		}
	}

	for _, b := range between(hourly, 0, r.HoursFrom) {
		daily = rollup.Fold(daily, b, Day)
	}
	daily = slices.DeleteFunc(daily, func(b Bucket) bool { return b.LastTime < r.KeptFrom })
	for _, l := range r.Parts(s.rolled + 1) {
		theirs := between(hourly, l.from, l.Until)
		if l.Step == Day {
			theirs = daily
		}
		if len(theirs) > 0 && err == nil {
			err = l.replace(ctx, tx, &s, theirs[0].Time, theirs[len(theirs)-1].Time, func(own []Bucket) []Bucket {
				all, taken := rollup.Union(own, theirs)
				s.Expired = max(s.Expired, min(taken, c.Expired))
				return all
			})
		}
	}
	if err == nil {
		err = tx.NoteExpired(ctx, s.ID, s.Expired)
	}
	return err
}

// NoteExpired records that the samples of a series up to a time may have been deleted.
func (tx *Tx) NoteExpired(ctx context.Context, series, through int64) error {
	return tx.updateEnds(ctx, "expired = max(expired, ?)", through, series)
}

// CountOf returns the total number of samples in buckets.
func CountOf(buckets []Bucket) (samples int64) {
	for i := range buckets {
		samples += buckets[i].Count
	}
	return samples
}
