package ship

import (
	"context"
	"errors"
	"slices"
)

const noteSynced = "REPLACE INTO replica_synced (run, number) VALUES (?, ?)"

// Beat is the heartbeat, and must be called every few seconds. A leader stores a frame, even an empty
// one, to show that it is still recording.
func (l *Log) Beat(ctx context.Context) error {
	if err := l.Ready(ctx); err != nil {
		return err
	}
	if err := l.cfg.Writable(); err != nil {
		return err
	}
	if l.cfg.Role != Leader {
		return l.replay(ctx)
	}
	l.mu.Lock()
	run, _ := l.runs.Find(l.run)
	l.mu.Unlock()
	if err := l.cfg.Series.Sync(ctx); err != nil {
		return err
	}
	l.AddCursors(nil)
	err := l.cfg.File.Write(ctx, func(ctx context.Context, tx SQL) error {
		_, err := tx.ExecContext(ctx, noteSynced, run.ID, run.Have)
		return err
	})
	return errors.Join(err, l.replay(ctx))
}

// replay applies the last frames of this member's former runs again, once after a start. A frame
// reaches the disk before its points do, so after a crash the member may lack samples of its frames.
func (l *Log) replay(ctx context.Context) error {
	if l.replayed.Load() {
		return nil
	}
	l.accepting.Lock()
	defer l.accepting.Unlock()
	l.gate.RLock()
	defer l.gate.RUnlock()
	var frames []Frame
	err := l.cfg.File.Read(ctx, func(db SQL) error {
		const query = `SELECT stamp, data FROM replica_synced s JOIN replica_frames f ON f.run = s.run AND f.number > s.number
			WHERE s.run != ? ORDER BY f.id`
		var f Frame
		return eachRow(ctx, db, query, []any{l.run}, []any{&f.Stamp, &f.Data}, func() bool {
			frames = append(frames, f)
			return true
		})
	})
	for i := 0; i < len(frames) && err == nil; i++ {
		c, _ := decodeContent(frames[i].Data) // a damaged one has nothing to store
		err = l.cfg.Series.Store(ctx, l.dropDeleted(c.Parts, frames[i].Stamp), false)
	}
	if err == nil {
		err = l.replayCorrections(ctx)
	}
	if err == nil {
		err = l.cfg.Series.Sync(ctx)
	}
	if err != nil {
		return err
	}

	err = l.cfg.File.Write(ctx, func(ctx context.Context, tx SQL) error {
		_, err := tx.ExecContext(ctx, "DELETE FROM replica_synced WHERE run != ?", l.run)
		if err == nil {
			_, err = tx.ExecContext(ctx, noteSynced, correctedRun, 0)
		}
		return err
	})
	l.replayed.Store(err == nil)
	return err
}

// correctedRun is a pseudo run ID. Its row in replica_synced says that the corrections of all logged
// frames were stored. An older release logs corrections without storing them, and deletes that row
// when it starts.
const correctedRun = -1

// replayCorrections stores the corrections that this member ignored before it was upgraded.
func (l *Log) replayCorrections(ctx context.Context) error {
	var parts []Part
	err := l.cfg.File.Read(ctx, func(db SQL) error {
		const query = "SELECT stamp, data FROM replica_frames WHERE NOT EXISTS (SELECT 1 FROM replica_synced WHERE run = ?) ORDER BY id"
		var f Frame
		return eachRow(ctx, db, query, []any{correctedRun}, []any{&f.Stamp, &f.Data}, func() bool {
			c, _ := decodeContent(f.Data) // a damaged one has nothing to store
			c.Parts = slices.DeleteFunc(c.Parts, func(p Part) bool { return len(p.Corrections)+len(p.Units) == 0 })
			parts = append(parts, l.dropDeleted(c.Parts, f.Stamp)...)
			return ctx.Err() == nil
		})
	})
	if err = errors.Join(err, ctx.Err()); err != nil || len(parts) == 0 {
		return err
	}
	return l.cfg.Series.Store(ctx, parts, false)
}
