package store

import (
	"context"
	"database/sql"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/internal/sqlite"
	"banyan/store/mirror"
	"banyan/tree"
)

// countContexts sizes the list in advance, since growing it row by row allocates five times as
// much.
const countContexts = "SELECT count(*) FROM contexts"

// Own reads all local contexts from disk, in change number order. Start-up reads them first, finds
// the mounts among them, and passes both to Load. Those with damaged settings are quarantined.
func (s *Store) Own(ctx context.Context) ([]tree.Put, error) {
	puts, damaged, err := s.readOwn(ctx)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(puts) && len(damaged) > 0; i++ {
		if d, is := damaged[puts[i].ID]; is {
			s.disable(&puts[i], &d)
			damaged[d.ID] = d
		}
	}
	s.damaged.Store(&damaged)
	return puts, nil
}

// readOwn reads contexts and settings from one snapshot, in which they fit their checksums.
func (s *Store) readOwn(ctx context.Context) ([]tree.Put, map[model.ContextID]Damage, error) {
	s.scanning.Lock()
	defer s.scanning.Unlock()
	tx, err := s.reader.BeginTx(context.WithoutCancel(ctx), nil)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = tx.Rollback() }() // it was only read

	var own ownContexts
	if err := own.readContexts(ctx, s, tx); err != nil {
		return nil, nil, err
	}
	if err := own.readSettings(ctx, tx); err != nil {
		return nil, nil, err
	}
	damaged := map[model.ContextID]Damage{}
	for i := range own.puts {
		if d := own.checkers[i].finish(&own.puts[i]); d.Settings != nil {
			damaged[d.ID] = d
		}
	}
	return own.puts, damaged, nil
}

// ownContexts are the local contexts while they are read.
type ownContexts struct {
	puts     []tree.Put
	checkers []checker     // one for each put
	at       map[int64]int // the index of each row's key
}

func (o *ownContexts) readContexts(ctx context.Context, s *Store, tx *sql.Tx) error {
	var count int
	if err := tx.QueryRowContext(ctx, countContexts).Scan(&count); err != nil {
		return err
	}
	o.puts = make([]tree.Put, 0, count)
	o.checkers = make([]checker, 0, count)
	o.at = make(map[int64]int, count)

	chains := s.published.Load()
	rows, err := tx.QueryContext(ctx, "SELECT "+s.columns()+" FROM contexts ORDER BY change, key") //nolint:rowserrcheck // ScanAll does
	if err != nil {
		return err
	}
	return sqlite.ScanAll(rows, func(rows *sql.Rows) error {
		var row contextRow
		if err := row.scan(rows, chains); err != nil {
			return err
		}
		schema, err := s.Schema(ctx, row.schema)
		if err != nil {
			return err
		}
		o.at[row.key] = len(o.puts)
		o.puts = append(o.puts, tree.Put{ID: row.id, Path: row.path, Label: row.label, Extra: row.extra, Schema: schema, Version: row.revision, Number: row.change})
		o.checkers = append(o.checkers, newChecker(&row))
		return nil
	})
}

func (o *ownContexts) readSettings(ctx context.Context, tx *sql.Tx) error {
	rows, err := tx.QueryContext(ctx, selectSettings) //nolint:rowserrcheck // ScanAll does
	if err != nil {
		return err
	}
	var stored settingRow
	return sqlite.ScanAll(rows, func(rows *sql.Rows) error {
		if err := stored.scan(rows); err != nil {
			return err
		}
		i, known := o.at[stored.context]
		if !known {
			return nil // the key is damaged, so the setting's context misses it
		}
		return o.checkers[i].load(&o.puts[i], &stored)
	})
}

// Tree receives what Load reads. *tree.Tree implements it.
type Tree interface {
	Apply(puts []tree.Put, removals []tree.Removal) (first uint64)
	Bury(stones []tree.Tombstone, horizon uint64)
}

var _ Tree = (*tree.Tree)(nil)

// loadChunk is how many contexts are applied at once.
const loadChunk = 4096

// Load puts local contexts, mirrored contexts and tombstones into a tree that starts at
// FirstChange, in change number order. It deletes the mirrors of other mounts. If a mirror is
// missing or damaged, removals below its mount are unknown, so the horizon is raised past the start
// of this epoch and returning consumers must compare.
func (s *Store) Load(ctx context.Context, own []tree.Put, mounts []mirror.Mount, into Tree) (contexts int, err error) {
	horizon := s.state.horizon
	stones, err := s.ownTombstones(ctx)
	if err != nil {
		return 0, err
	}
	loaded, err := s.mirrors.Load(ctx, mounts)
	if err != nil {
		return 0, err
	}

	sources := []*fileContents{{puts: own, stones: stones}}
	for _, m := range loaded.Mirrors {
		sources = append(sources, &fileContents{puts: m.Puts, stones: m.Stones})
	}
	horizon = max(horizon, loaded.Horizon)
	if loaded.Lost || s.cfg.Replica && len(mounts) > 0 { // see Lead
		// One past the start, since even a consumer that is complete up to the previous epoch may
		// have contexts that were lost with the mirror.
		horizon = max(horizon, s.FirstChange()+1)
	}
	contexts = merge(sources, into)
	into.Bury(nil, horizon)
	return contexts, nil
}

// fileContents holds the contexts and tombstones of one file, each in change number order.
type fileContents struct {
	puts   []tree.Put
	stones []tree.Tombstone
}

// head returns the lowest remaining change number, whether it is a tombstone's, and whether any
// entry remains.
func (r *fileContents) head() (number uint64, stone, any bool) {
	switch {
	case len(r.puts) == 0 && len(r.stones) == 0:
		return 0, false, false
	case len(r.puts) == 0 || len(r.stones) > 0 && r.stones[0].Change < r.puts[0].Number:
		return r.stones[0].Change, true, true
	}
	return r.puts[0].Number, false, true
}

// merge applies everything in change number order. Appending to the tree's change log is cheap,
// whereas inserting moves all later entries.
func merge(sources []*fileContents, into Tree) (contexts int) {
	var puts []tree.Put
	var stones []tree.Tombstone
	flush := func() {
		if len(puts) > 0 {
			into.Apply(puts, nil)
		}
		if len(stones) > 0 {
			into.Bury(stones, 0)
		}
		contexts += len(puts)
		puts, stones = puts[:0], nil // the tree keeps pointers to tombstones
	}

	for order := newChangeOrder(sources); order.Len() > 0; order.advance() {
		source := (*order)[0]
		if source.stone {
			if len(puts) > 0 {
				flush()
			}
			stones = append(stones, source.stones[0])
			source.stones = source.stones[1:]
			continue
		}

		if len(stones) > 0 || len(puts) == loadChunk {
			flush()
		}
		puts = append(puts, source.puts[0])
		source.puts = source.puts[1:]
	}
	flush()
	return contexts
}

func (s *Store) ownTombstones(ctx context.Context) ([]tree.Tombstone, error) {
	chains := s.published.Load()
	rows, err := s.reader.QueryContext(ctx,
		"SELECT change, node, ordinal, random, number, path, revision_epoch, revision FROM tombstones ORDER BY change")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var stones []tree.Tombstone
	for rows.Next() {
		var stone tree.Tombstone
		var node sql.RawBytes
		var ordinal, random, revisionEpoch int64
		var path string
		err := rows.Scan(&stone.Change, &node, &ordinal, &random, &stone.ID.Number, &path, &revisionEpoch, &stone.Version.Number)
		if err != nil {
			return nil, err
		}
		if stone.ID.Node, err = wire.ToNodeID(node); err != nil {
			return nil, err
		}
		if stone.Path, err = model.ParsePath(path); err != nil {
			return nil, err
		}
		stone.ID.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		stone.Version.Epoch = chains.epochOf(uint64(revisionEpoch))
		stones = append(stones, stone)
	}
	return stones, rows.Err()
}
