package mirror

import (
	"context"
	"runtime"
	"sync"

	"banyan/model"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

// Mount says where a mirror's contexts go in the live tree.
type Mount struct {
	ID   model.ContextID // ID of the mount's own context
	Path model.Path
	// Withdrawals are deleted from the file before it is read.
	Withdrawals Withdrawals
	// Each, if not nil, receives each row before it goes into the tree, and the total count, so
	// that the caller can resume mirroring.
	Each func(row *Row, count int)
}

// Contents holds the contexts and tombstones of one mirror, each in change number order.
type Contents struct {
	Puts   []tree.Put
	Stones []tree.Tombstone
}

// Loaded is the result of Set.Load.
type Loaded struct {
	Mirrors []*Contents
	Horizon uint64 // removals below this change number are not all known
	Lost    bool   // a mirror was missing, damaged or deleted, so its removals are unknown
}

// Load reads the mirrors of mounts, and deletes all others.
func (s *Set) Load(ctx context.Context, mounts []Mount) (Loaded, error) {
	read, err := s.readMirrors(ctx, mounts)
	if err != nil {
		return Loaded{}, err
	}

	loaded := Loaded{Lost: s.lost}
	wanted := map[model.ContextID]bool{}
	for _, r := range read {
		wanted[r.mirror.id] = true
		loaded.Lost = loaded.Lost || !r.complete
		loaded.Horizon = max(loaded.Horizon, r.mirror.horizon)
		loaded.Mirrors = append(loaded.Mirrors, r.found)
	}

	for _, m := range s.all() {
		if !wanted[m.id] {
			s.log.Info("deleting the cache of a removed mount", "mount", m.id.Number)
			loaded.Lost = true
			if err := s.Drop(m.id); err != nil {
				return Loaded{}, err
			}
		}
	}
	return loaded, nil
}

// mirrorContents is the result of Mirror.read.
type mirrorContents struct {
	mirror   *Mirror
	found    *Contents
	complete bool // the removals below the mount are known
}

// readMirrors reads the mirrors of mounts on all CPUs. It calls only one Mount.Each at a time.
func (s *Set) readMirrors(ctx context.Context, mounts []Mount) ([]mirrorContents, error) {
	var calling sync.Mutex
	var readers errgroup.Group
	readers.SetLimit(runtime.GOMAXPROCS(0))

	read := make([]mirrorContents, len(mounts))
	for i, mount := range mounts {
		if each := mount.Each; each != nil {
			mount.Each = func(row *Row, count int) {
				calling.Lock()
				defer calling.Unlock()
				each(row, count)
			}
		}
		readers.Go(func() (err error) {
			r := &read[i]
			if r.mirror, err = s.Mirror(ctx, mount.ID, mount.Path); err == nil {
				r.found, r.complete, err = r.mirror.read(ctx, mount)
			}
			return err
		})
	}
	return read, readers.Wait()
}
