package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// Revisions lists up to limit revisions whose numbers are greater than after, in order.
func (a *Archive) Revisions(ctx context.Context, after int64, limit int) (list []Revision, err error) {
	err = a.withDisk(ctx, false, func() error {
		if a.db == nil {
			return nil
		}
		const query = "SELECT number, key, first, until, deleted, corrected FROM revisions WHERE number > ? ORDER BY number LIMIT ?"
		var r Revision
		var key string
		err := disk.EachRow(ctx, a.db.SQL, query, []any{after, limit}, []any{&r.Number, &key, &r.From, &r.Until, &r.Deleted, &r.Corrected}, func() (err error) {
			r.Declares = r.Corrected && r.From == 1
			if r.Key, err = disk.ParseKey(key); err == nil && r.Corrected {
				// A sink withdraws the whole range, so the range must not include expired samples, which
				// cannot be read again.
				var s disk.Series
				s, err = a.db.FindSeries(ctx, a.db.SQL, r.Key)
				r.From = max(r.From, s.Expired+1)
				r.Corrected = r.From < r.Until
			}
			list = append(list, r)
			return err
		})
		for i := 0; i < len(list) && err == nil; i++ {
			if list[i].Declares {
				err = a.describeUnits(ctx, &list[i])
			}
		}
		return err
	})
	return list, err
}

// LastRevision returns the number of the newest revision, or 0.
func (a *Archive) LastRevision(ctx context.Context) (number int64, err error) {
	err = a.withDisk(ctx, false, func() error {
		if a.db == nil {
			return nil
		}
		return a.db.SQL.QueryRowContext(ctx, "SELECT coalesce(max(number), 0) FROM revisions").Scan(&number)
	})
	return number, err
}
