package archive

import (
	"context"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// withReader runs queries that need not agree with the buffers. db is nil if there is no file.
func (a *Archive) withReader(ctx context.Context, work func(db *disk.DB) error) error {
	if db := a.opened.Load(); db != nil {
		return db.Read(ctx, work)
	}
	return a.withDisk(ctx, false, func() error { return work(a.db) })
}

// errStoring means that a buffer may or may not be in the blocks that a reader sees.
var errStoring = errors.New("a buffer is being stored")

// withViews calls work with the views of some series, which are not decoded yet. It tries twice
// without the disk lock, and waits for the lock only if the writer is storing these series or has
// stored buffers since the read's snapshot began.
func (a *Archive) withViews(ctx context.Context, keys []Key, work func([]disk.View) error) error {
	take := func(db *disk.DB, before uint64, locked bool) error {
		views := make([]disk.View, len(keys))
		a.mu.Lock()
		for i, key := range keys {
			if isStoring := a.initView(&views[i], db, key); !locked && (isStoring || a.storeCount != before) {
				a.mu.Unlock()
				return errStoring
			}
		}
		a.mu.Unlock()
		err := work(views)
		if errors.Is(err, codec.ErrDamaged) {
			a.damagedAt.Store(a.now())
		}
		return err
	}
	for db, tries := a.opened.Load(), 0; db != nil && tries < 2; tries++ {
		a.mu.Lock()
		before := a.storeCount
		a.mu.Unlock()
		if err := db.Read(ctx, func(db *disk.DB) error { return take(db, before, false) }); !errors.Is(err, errStoring) {
			return err
		}
	}
	return a.withDisk(ctx, false, func() error { return take(a.db, 0, true) })
}
