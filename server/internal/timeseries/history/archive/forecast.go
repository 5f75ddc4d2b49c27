package archive

import (
	"context"
	"errors"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
)

// Among the series with the same retentions, a forecast measures the first surveyAll, those that
// write most often, and one in surveyStride of the rest.
const surveyAll, surveyStride = 1000, 32

// survey measures how fast the series grow.
type survey struct {
	settings *Settings
	now      int64
	busy     map[int64]bool
	loads    []plan.Load
	members  []int // the number of series in each load
	fixed    int64 // bytes that do not grow with time
}

// Forecast measures how far back each level reaches, and predicts how far it will. It reads the list
// of all series, which can take seconds.
func (a *Archive) Forecast(ctx context.Context) (f plan.Forecast, err error) {
	if a.firstCompaction.Load() {
		return f, errors.New("the first compaction is running") // a forecast would count too few series
	}
	f.Time = a.cfg.Now()
	s := &survey{settings: a.settings.Load(), now: a.now()}
	err = a.withReader(ctx, func(db *disk.DB) error {
		if db == nil {
			return nil
		}
		const journal = "SELECT coalesce(sum(length(data)), 0) FROM journal"
		if err := db.SQL.QueryRowContext(context.WithoutCancel(ctx), journal).Scan(&s.fixed); err != nil {
			return err
		}
		for level := range f.Age {
			oldest, err := db.Oldest(ctx, level)
			if err != nil {
				return err
			}
			f.Age[level] = f.Age[max(0, level-1)]
			if oldest.First != 0 {
				f.Known = true
				f.Age[level] = max(f.Age[level], time.Duration(s.now-oldest.First)*time.Millisecond)
			}
		}

		var err error
		s.busy, err = db.BusySeries(ctx)
		return err
	})
	for after := int64(0); f.Known && err == nil && after >= 0; {
		err = a.withReader(ctx, func(db *disk.DB) (err error) {
			after, err = s.next(ctx, db, after)
			return err
		})
	}
	f.Predict(targetOf(a.Budget())-s.fixed, s.loads)
	return f, err
}

// next surveys some series after an ID, and returns the last ID, or -1 at the end.
func (s *survey) next(ctx context.Context, db *disk.DB, after int64) (id int64, err error) {
	type chosen struct {
		id, weight int64
		load       int
		numeric    bool
	}
	var all []chosen
	var text string
	id = -1
	err = disk.EachRow(ctx, db.SQL, "SELECT id, key FROM series WHERE id > ? ORDER BY id LIMIT 512", []any{after}, []any{&id, &text}, func() error {
		key, err := disk.ParseKey(text)
		if err != nil {
			return err
		}
		s.fixed += int64(2*len(text)) + 3*plan.BlockOverhead // the key is in an index too
		c := chosen{id, 1, s.loadOf(s.settings.RuleOf(key)), Numeric(key.Type)}
		s.members[c.load]++
		if s.members[c.load] > surveyAll && !s.busy[id] {
			// Choose by a hash, because the variables of similar devices recur at fixed distances.
			c.weight = surveyStride
			if uint64(id)*0x9e3779b97f4a7c15>>32%surveyStride != 0 {
				return nil
			}
		}
		all = append(all, c)
		return nil
	})
	for _, c := range all {
		var levels [2]plan.Blocks
		for level := 0; level < len(levels) && err == nil; level++ {
			levels[level], err = db.NewestBlocks(ctx, c.id, level)
		}
		for level, rate := range plan.Rate(levels[disk.LevelSamples], levels[disk.LevelRollups], c.numeric, s.now) {
			s.loads[c.load].BytesPerDay[level] += rate * float64(c.weight)
		}
	}
	return id, err
}

func (s *survey) loadOf(rule *Rule) int {
	retention := [plan.Levels]time.Duration{rule.Retention, rule.RollupRetention, rule.RollupRetention}
	for i := range s.loads {
		if s.loads[i].Retention == retention {
			return i
		}
	}
	s.loads = append(s.loads, plan.Load{Retention: retention})
	s.members = append(s.members, 0)
	return len(s.loads) - 1
}
