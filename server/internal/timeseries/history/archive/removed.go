package archive

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Removed lists, sorted by address, the series at and below a path whose context or variable no
// longer exists. Their keys can be passed to Read. It visits every series there, which takes about
// a second for 300,000.
func (a *Archive) Removed(ctx context.Context, below model.Path) ([]Ended, error) {
	keys, err := a.removedKeys(ctx, below)
	if err != nil {
		return nil, err
	}
	return a.Ended(ctx, keys)
}

// Ended describes those of the given series that have points, sorted by address.
func (a *Archive) Ended(ctx context.Context, keys []Key) (list []Ended, err error) {
	for keys := range slices.Chunk(keys, batchSeries) {
		err = cmp.Or(err, a.withViews(ctx, keys, func(views []disk.View) error {
			for i := range views {
				ended, err := views[i].Ended(ctx)
				if err != nil {
					return err
				} else if ended.From != 0 {
					list = append(list, ended)
				}
			}
			return nil
		}))
	}
	slices.SortFunc(list, func(a, b Ended) int {
		return cmp.Or(a.Key.Path.Compare(b.Key.Path), cmp.Compare(a.Key.Name, b.Key.Name), cmp.Compare(a.Until, b.Until))
	})
	return list, err
}

// Release stores the buffers of pushed series whose contexts are about to be removed. The next context at
// the same path continues only what is stored.
func (a *Archive) Release(ctx context.Context, keys []Key) error {
	return a.withDisk(ctx, true, func() error { return a.storeBuffers(ctx, keys...) })
}

// Settled returns the change number up to which Removed knows of every removal. The recorder follows
// the tree with a delay.
func (a *Archive) Settled() uint64 {
	released := a.recorder.released.Load()
	if released < a.cfg.Tree.ChangeHead() {
		signal(a.recorder.wake) // changes of mounted contexts do not wake the recorder
	}
	return released
}

// noteUnbound lists a series that may have no binding. Queries look for removed series after each
// change of the tree, and visiting all series in memory would stop the recorder each time. mu is held.
func (a *Archive) noteUnbound(s *series) {
	if !s.inUnbound {
		s.inUnbound = true
		a.unbound = append(a.unbound, s)
	}
}

// pruneUnbound returns the series in memory that have no binding. mu is held.
func (a *Archive) pruneUnbound() []*series {
	a.unbound = slices.DeleteFunc(a.unbound, func(s *series) bool {
		s.inUnbound = s.bindings == 0 && a.series[s.slot()] == s
		return !s.inUnbound
	})
	return a.unbound
}

// removedKeys returns the keys of the series at and below a path whose variable is not in the tree.
func (a *Archive) removedKeys(ctx context.Context, below model.Path) ([]Key, error) {
	// Memory comes first, because series move from there to the file.
	var unbound []Key
	err := a.withReader(ctx, func(*disk.DB) error { return nil })
	a.mu.Lock()
	for _, s := range a.pruneUnbound() {
		if below.Contains(s.key.Path) {
			unbound = append(unbound, s.key.unpack())
		}
	}
	a.mu.Unlock()
	gone := map[Key]Key{} // by slot, since the newest context at a path inherits the earlier history
	older := map[Key]bool{}
	note := func(key Key) {
		if disk.VariableOf(a.cfg.Tree, key) != nil {
			return
		}
		if other, known := gone[key.Slot()]; known && other != key {
			if !subjects.IsOlder(other.Context, key.Context) {
				key, other = other, key
			}
			older[other] = true
		}
		gone[key.Slot()] = key
	}
	for _, key := range unbound {
		note(key)
	}
	err = cmp.Or(err, a.eachStoredKey(ctx, below, note))
	keys := slices.Collect(maps.Values(gone))
	for key := range older {
		isInherited, failed := a.inherits(ctx, gone[key.Slot()], key)
		if err = cmp.Or(err, failed); !isInherited {
			keys = append(keys, key)
		}
	}
	return keys, err
}

// inherits reports whether the series of a key continues that of an older key of its slot. It does not if
// their devices were kept apart.
func (a *Archive) inherits(ctx context.Context, newer, older Key) (inherits bool, err error) {
	if newer.Kind == KindReceived {
		return true, nil
	}
	err = a.withReader(ctx, func(db *disk.DB) error {
		if db == nil {
			return nil
		}
		row, err := db.FindSeries(ctx, db.SQL, newer)
		inherits = row.HasKey(older)
		return err
	})
	return inherits, err
}

// eachStoredKey visits the series at and below a path that have a row.
func (a *Archive) eachStoredKey(ctx context.Context, below model.Path, note func(Key)) error {
	return a.withReader(ctx, func(db *disk.DB) error {
		if db == nil {
			return nil
		}
		var text string
		locator := disk.Locator{Tree: a.cfg.Tree}
		prefix := below.String()
		if below == model.Root {
			prefix = ""
		}
		const query = "SELECT key FROM series WHERE key >= ?1 || '/' AND key < ?1 || '0' UNION ALL SELECT key FROM series WHERE key >= ?1 || ':' AND key < ?1 || ';'"
		return disk.EachRow(ctx, db.SQL, query, []any{prefix}, []any{&text}, func() error {
			key, err := locator.Parse(text)
			if err == nil && below.Contains(key.Path) {
				note(key)
			}
			return err
		})
	})
}
