package disk

import (
	"context"
	"math"

	"banyan/model"
)

// Appendix is what a draft appends to one level of a series. Series holds the row's new values.
type Appendix struct {
	Series
	before int64 // the previous value of Last, or of rolled for rollups
	bytes  int64
}

// AddSamples adds ordered points to a draft. It returns false, and adds nothing, if they do not come
// after all stored points and so have to be merged.
func (f *Draft) AddSamples(s Series, t model.Type, points []Point, through int64) (_ Appendix, ok bool) {
	a := Appendix{Series: s, before: s.Last}
	a.key, a.units = "", "" // to save memory: a draft has tens of thousands of appendices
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

// Append commits a finished draft. An appendix is stored if wanted returns true for it and its series
// was not changed since Watch. Then done is called for it. Otherwise its blocks are superseded.
func (tx *Tx) Append(ctx context.Context, f *Draft, all []Appendix, wanted func(i int) bool, done func(i int) error) error {
	clear(tx.DB.cache)
	if err := tx.commitDraft(ctx, f); err != nil {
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

// append updates the row of a series for an appendix, unless the row has changed since it was read.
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
