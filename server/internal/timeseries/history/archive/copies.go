package archive

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Copies lists the copies at and below a path.
func (a *Archive) Copies(ctx context.Context, below model.Path) ([]Key, error) {
	return a.CopiesWhere(ctx, []model.Path{below}, func(key Key) bool { return below.Contains(key.Path) })
}

// CopiesWhere lists the copies that are in memory, or stored at and below some paths, each at its
// latest path.
func (a *Archive) CopiesWhere(ctx context.Context, below []model.Path, wanted func(Key) bool) ([]Key, error) {
	if err := a.withReader(ctx, func(*disk.DB) error { return nil }); err != nil { // loads the journal
		return nil, err
	}
	found := map[Identity]Key{}
	note := func(key Key) {
		if key.IsCopy() && wanted(key) {
			if identity := key.Identity(); found[identity] == (Key{}) {
				found[identity] = key
			}
		}
	}

	// Memory comes first, because series move from there to the file.
	for _, key := range a.bufferedCopies() {
		note(key)
	}
	for _, path := range below {
		if err := a.eachStoredKey(ctx, path, note); err != nil {
			return nil, err
		}
	}
	return slices.Collect(maps.Values(found)), nil
}

// MoveCopies moves the copies that came from a peer, or from any if that is zero, to the new path of their mount.
// New points also move a copy, but none arrive from a site that is down or from a device that was removed.
func (a *Archive) MoveCopies(ctx context.Context, peer model.NodeID, from, to model.Path) error {
	keys, err := a.Copies(ctx, from)
	if err != nil {
		return err
	}

	for batch := range slices.Chunk(keys, batchSeries) {
		var additions []Addition
		for _, key := range batch {
			moved := key
			rest, _ := from.Below(key.Path)
			if moved.Path, err = to.Join(rest); err != nil || key.Via != peer.String() && peer != (model.NodeID{}) {
				continue
			}
			if !a.moveBuffer(key, moved) {
				continue // the copy already continues at the new path
			}

			tail, err := a.Tail(ctx, moved)
			if err != nil {
				return err
			}
			additions = append(additions, Addition{Key: &moved, Through: cmp.Or(tail.Through, tail.Time)})
		}
		if err := a.Append(ctx, additions); err != nil {
			return err
		}
	}
	return a.Sync(ctx)
}

// moveBuffer gives a series in memory another key, unless one is there already.
func (a *Archive) moveBuffer(from, to Key) (free bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.series[slotOf(to.Slot())] != nil {
		return false
	}
	if s := a.series[slotOf(from.Slot())]; s != nil {
		a.rekey(s, to)
	}
	return true
}
