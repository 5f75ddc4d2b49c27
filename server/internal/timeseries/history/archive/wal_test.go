package archive

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// newLongLogRig has one sample, and enough series for a write-ahead log of about 7 MiB.
func newLongLogRig(t *testing.T, budget int64) *rig {
	r := newRig(t)
	r.setBudget(budget)
	r.number(1, 1)
	r.store()
	r.status.Series = 1024
	return r
}

func (r *rig) setBudget(bytes int64) {
	settings := *r.settings.Load()
	settings.MaxBytes = bytes
	r.settings.Store(&settings)
}

// churn writes so many MiB to the log, all in the same few pages.
func (r *rig) churn(mebibytes int) {
	for range 2 * mebibytes {
		r.must(r.write(r.t.Context(), r.db, func(ctx context.Context, tx *disk.Tx) error {
			_, err := tx.ExecContext(ctx, "REPLACE INTO common (id, users, data) VALUES (1, 1, randomblob(500000))")
			return err
		}))
	}
}

func (r *rig) fileSize(suffix string) int64 {
	info, err := os.Stat(r.file + suffix)
	r.must(err)
	return info.Size()
}

func TestLongLogSurvivesACrash(t *testing.T) {
	r := newLongLogRig(t, 1<<30)
	before := r.fileSize("")
	r.number(1, 2)
	r.store()
	r.churn(5)
	r.number(1, 3)
	r.must(r.flush(t.Context(), false))
	if r.fileSize("") != before {
		t.Error("the log was copied before it was full")
	}

	image := t.TempDir() // closing would copy the log
	r.must(os.CopyFS(image, os.DirFS(filepath.Dir(r.file))))
	r.crash()
	r.file = filepath.Join(image, "history.db")
	r.start()
	r.expect("[1 2 3 node-stopped]")
}

func TestFreePagesOfALongLogAreNotCopied(t *testing.T) {
	r := newLongLogRig(t, 1<<30)
	r.churn(5)
	r.must(r.transact(t.Context(), func(ctx context.Context, tx *disk.Tx) error {
		_, err := tx.ExecContext(ctx, "UPDATE common SET users = 0") // as a checkpoint frees the journal
		return err
	}))

	before := r.fileSize("")
	r.store()
	r.number(1, 2)
	r.must(r.flush(t.Context(), false))
	if size, log := r.fileSize(""), r.fileSize("-wal"); size == before || size > 100<<10 || log > 1<<20 {
		t.Errorf("the database has %d bytes, and its log %d", size, log)
	}
}

func TestLongLogIsCopiedBesideACommit(t *testing.T) {
	r := newLongLogRig(t, 1<<30)
	before := r.fileSize("")
	r.churn(6)
	r.must(r.transact(t.Context(), func(ctx context.Context, tx *disk.Tx) error {
		_, err := tx.ExecContext(ctx, "UPDATE state SET alive = 1")
		r.copyLongLog(ctx)
		if r.fileSize("") == before {
			t.Error("nothing was copied")
		}
		return err
	}))

	r.copyLongLog(t.Context())
	r.number(1, 2)
	r.must(r.flush(t.Context(), false))
	r.expect("[1 2]")
	if r.fileSize("-wal") > 1<<20 {
		t.Errorf("the log still has %d bytes", r.fileSize("-wal"))
	}
}

func TestLogStaysWithinItsLimit(t *testing.T) {
	needs.Time(t)
	for budget, limit := range map[int64]int64{MinBytes: 2 << 20, 1 << 30: 8 << 20} {
		r := newLongLogRig(t, budget)
		for range 10 {
			r.churn(1)
			if r.fileSize("-wal") > limit {
				t.Fatalf("the log has %d bytes of a budget of %d", r.fileSize("-wal"), budget)
			}
		}
	}
}

func TestLogIsShortWhileTheFileMustShrink(t *testing.T) {
	const budget = 1 << 30
	r := newLongLogRig(t, budget)
	r.must(os.Truncate(r.file, budget))
	if bytes := r.logExtension(budget); bytes != 0 {
		t.Errorf("the log is extended by %d bytes", bytes)
	}
}
