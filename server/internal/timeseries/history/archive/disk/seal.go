package disk

import (
	"context"
	"math"

	"banyan/model"
)

// Appendix is what a draft adds at the end of one level of a series.
type Appendix struct {
	Series
	before int64 // Last, or rolled for rollups, as it was
	bytes  int64
}

// AddSamples adds ordered points to a draft, unless they have to be merged with those that are stored.
func (f *Draft) AddSamples(s Series, t model.Type, points []Point, through int64) (_ Appendix, ok bool) {
	a := Appendix{Series: s, before: s.Last}
	a.key, a.units = "", "" // a draft has tens of thousands
	if through != 0 {
		a.Through = through
	}
	if len(points) == 0 {
		return a, true
	}
	if points[0].Time <= max(s.Last, s.Expired, s.rolled, s.cut) {
		return a, false
	}

	f.Fresh = true
	last := points[len(points)-1]
	a.bytes = s.samples(t).write(f, s.ID, s.Last, points)
	a.Last, a.open = last.Time, !last.IsGap()
	return a, true
}

// Append puts a finished draft to use. wanted is asked for each appendix whether it still applies, and
// done is told if it was stored: it is not if its series was changed since Watch.
func (tx *Tx) Append(ctx context.Context, f *Draft, all []Appendix, wanted func(i int) bool, done func(i int) error) error {
	clear(tx.DB.cache)
	if err := tx.add(ctx, f); err != nil {
		return err
	}
	for i := range all {
		stored, err := false, error(nil)
		if tx.DB.touchedFrom(all[i].ID) == math.MaxInt64 && wanted(i) {
			stored, err = tx.append(ctx, f.Level, &all[i])
		}
		switch {
		case err != nil:
		case stored:
			err = done(i)
		default:
			err = tx.withdraw(ctx, f, all[i].ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (tx *Tx) append(ctx context.Context, level int, a *Appendix) (stored bool, err error) {
	const filed = "filed = iif(?1 > 0, max(filed, 0) + ?1, filed)"
	update := "UPDATE ends SET " + filed + ", rolled = ?4 WHERE id = ?2 AND rolled = ?3"
	args := []any{a.bytes, a.ID, a.before, a.rolled}
	if level == LevelSamples {
		update = "UPDATE ends SET " + filed + ", last = ?5, open = ?6, through = ?7 WHERE id = ?2 AND last = ?3 AND rolled = ?4"
		args = append(args, a.Last, a.open, a.Through)
	}

	result, err := tx.ExecContext(ctx, update, args...)
	if err != nil {
		return false, err
	}
	changed, err := result.RowsAffected()
	return changed > 0, err
}
