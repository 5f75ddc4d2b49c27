package archive

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
)

// rollupBytes is the approximate size on disk of an hourly rollup of a changing value.
const rollupBytes = 12

// checkImportFits refuses an import that would make the budget delete data within its retention.
// The forecast cannot warn of that in time. The whole import is scale times as large as add.
func (a *Archive) checkImportFits(ctx context.Context, add Addition, scale float64) error {
	var need [plan.Levels]int64
	need[plan.Samples] = int64(scale * float64(len(EncodePoints(add.Key.Type, add.Points))))
	for i, p := range add.Points {
		if Numeric(add.Key.Type) && (i == 0 || p.Time/Hour != add.Points[i-1].Time/Hour) {
			need[plan.Hours] += int64(scale * rollupBytes)
		}
	}
	budget := a.Budget()
	return a.withDisk(ctx, true, func() error {
		u, err := a.db.Usage(ctx)
		excess := u.Used + need[plan.Samples] + need[plan.Hours] - targetOf(budget)
		if err != nil || excess <= 0 {
			return err
		}
		if err := u.Age(ctx, a.db, a.now()); err != nil {
			return err
		}
		u.Levels[plan.Hours].Bytes += need[plan.Hours]
		u.Levels[plan.Samples].Empty = false
		level := plan.Next(targetOf(budget), u.Levels)
		victim, retention, err := a.firstBreach(ctx, add, level, need[level], excess)
		if err != nil || retention == 0 {
			return err
		}
		what := "a history policy keeps"
		if victim == *add.Key { // the names of others may be hidden from the user
			what += " this variable"
		} else {
			what += " another variable"
		}
		return &model.Error{
			Kind: model.KindExhausted, Remedy: "raise max_bytes of /history/storage, free disk space, or shorten that retention",
			Detail: "the import does not fit in the disk budget: " + what + " for " + retention.String() + ", and that would be cut",
		}
	})
}

// firstBreach simulates evicting excess bytes from a level, oldest first. That includes the
// addition itself, which takes ownBytes there. It returns the first series that would lose data
// within its retention, if any.
func (a *Archive) firstBreach(ctx context.Context, add Addition, level int, ownBytes, excess int64) (victim Key, retention time.Duration, err error) {
	settings, now := a.settings.Load(), a.now()
	evict := func(key Key, until, bytes int64) (enough bool) {
		wanted := settings.RuleOf(key).Retention
		if level != plan.Samples {
			wanted = settings.RuleOf(key).RollupRetention
		}
		excess -= bytes
		if until > now-wanted.Milliseconds() && wanted > 0 {
			victim, retention = key, wanted
		}
		return excess <= 0 || retention > 0
	}

	newest := add.Points[len(add.Points)-1].Time
	err = a.db.EachOldest(ctx, level, func(b disk.OldBlock) (enough bool) {
		if ownBytes > 0 && newest <= b.Through {
			if evict(*add.Key, newest, ownBytes) {
				return true
			}
			ownBytes = 0
		}
		key, err := disk.ParseKey(b.Key)
		return err == nil && evict(key, b.Through, b.Bytes)
	})
	undecided := excess > 0 && retention == 0
	if err == nil && ownBytes > 0 && undecided {
		evict(*add.Key, newest, ownBytes)
	}
	return victim, retention, err
}

// Reaches reports whether variables at a path may be recorded.
func (a *Archive) Reaches(path model.Path) bool { return a.settings.Load().Reaches(path) }
