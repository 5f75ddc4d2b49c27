package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store/internal/disktest"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// attempt is a commit that may fail.
func (n *node) attempt(changes ...Change) error {
	n.t.Helper()
	tx, err := n.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.Apply(&Commit{Class: ClassSettings, Changes: changes}); err != nil {
		return err
	}
	first := n.tree.Reserve(tx.Changes())
	defer n.tree.Release()
	shown, err := tx.Commit(first)
	if err == nil {
		n.tree.Apply(shown.Puts, shown.Removals)
	}
	return err
}

func points(n int64) []Setting { return []Setting{{Name: "points", Value: model.Int64(n)}} }

// TestFullIndexLeavesNoTrace covers the write-ahead log's index, which grows after a transaction is
// written to the log. If there is no space for that, the commit is refused and must not remain in the
// log, where crash recovery would find it.
func TestFullIndexLeavesNoTrace(t *testing.T) {
	needs.Time(t)
	hit := false
	for _, leave := range []int64{4, 12, 14, 17, 19} {
		d := newSmallDisk(t, "size=64m")
		dir := filepath.Join(d.Dir, "node")
		n := openNode(t, Config{Dir: dir})
		id := n.create("/a", deviceSchema(t))
		last := int64(0)
		index := func() int64 {
			info, err := os.Stat(filepath.Join(dir, "node.db-shm"))
			if err != nil {
				t.Fatal(err)
			}
			return info.Size()
		}
		frames := func() int64 { return (logSize(t, n) - 32) / (4096 + 24) }
		for frames() < 4050 { // the first page of the index takes 4062
			last++
			n.do(Set{Target: ByID(id), Settings: points(last)})
		}
		before := index()
		d.Fill(leave)
		var err error
		for err == nil && index() == before {
			last++
			err = n.attempt(Set{Target: ByID(id), Settings: points(last)})
		}
		if err == nil {
			continue // there was room enough
		}
		if !IsFull(err) {
			t.Fatalf("%d pages left: %v", leave, err)
		}
		hit = hit || sqlite.IsIndexFull(err)
		copied := filepath.Join(t.TempDir(), "node")
		if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		if got := settingOf(t, openNode(t, Config{Dir: copied}), id, "points"); got != last-1 {
			t.Errorf("%d pages left, %v: a start after a crash finds %d, confirmed was %d", leave, err, got, last-1)
		}
		d.Free()
		if err := n.attempt(Set{Target: ByID(id), Settings: points(last)}); err != nil {
			t.Errorf("%d pages left, then room: %v", leave, err)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
	if !hit {
		t.Error("the index always had room: this proves nothing")
	}
}

func settingOf(t *testing.T, n *node, id model.ContextID, name string) int64 {
	t.Helper()
	found := int64(-1)
	n.tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.ID == id {
			found = c.SettingNamed(name).Int64()
		}
		return true
	})
	return found
}

// TestLogOnAFullDisk checks that a checkpoint that lacks the space to grow the database fails
// nothing, and is done later.
func TestLogOnAFullDisk(t *testing.T) {
	d := newSmallDisk(t, "size=48m")
	n := openNode(t, Config{Dir: filepath.Join(d.Dir, "node")})
	schema := mustSchema(t, model.Schema{Kind: "b", Settings: []model.Setting{{Name: "note", Type: model.TypeBytes}}})
	n.do(PutSchema{schema})
	for i := range 40 { // 20 MB, that are in the log alone
		n.do(Create{ID: n.NewID(), Path: model.MustPath(fmt.Sprintf("/c%d", i)), Schema: schema.Hash, Settings: []Setting{{Name: "note", Value: model.Bytes(bytes.Repeat([]byte("x"), 500_000))}}})
	}
	d.Fill(0)
	if err := n.KeepLogShort(); err != nil || n.diskFullAt.IsZero() {
		t.Fatalf("moving the log: %v, tried %v", err, n.diskFullAt)
	}
	if err := n.attempt(Remove{Target: At(model.MustPath("/c0"))}); !IsFull(err) {
		t.Errorf("a commit: %v", err)
	}
	d.Free()
	before := logSize(t, n)
	n.diskFullAt = n.diskFullAt.Add(-logPause)
	if err := n.attempt(Remove{Target: At(model.MustPath("/c0"))}); err != nil || !n.diskFullAt.IsZero() {
		t.Errorf("with room: %v, %v", err, n.diskFullAt)
	}
	if size := logSize(t, n); size > before {
		t.Errorf("the log grew from %d to %d before it was moved", before, size)
	}
	if info, err := os.Stat(filepath.Join(d.Dir, "node", "node.db")); err != nil || info.Size() < 20_000_000 {
		t.Errorf("the log was not moved into the file: %v, %v", info, err)
	}
	n = n.reopen()
	if contexts, _ := n.tree.Count(); contexts != 39 {
		t.Errorf("%d contexts came back", contexts)
	}
}

// TestIsFull checks that a failed fsync never counts as a full disk, even if it failed for lack of
// space.
func TestIsFull(t *testing.T) {
	for text, err := range map[string]error{
		"":     errors.New("input/output error"),
		"full": &os.PathError{Op: "write", Err: syscall.ENOSPC},
	} {
		if IsFull(err) != strings.Contains(text, "full") || IsFull(fmt.Errorf("writing: %w", failure("writing", err))) != strings.Contains(text, "full") {
			t.Errorf("%v: %v", err, IsFull(err))
		}
	}
}

func newSmallDisk(t *testing.T, options string) *disktest.Disk {
	t.Helper()
	needs.Root(t)
	return disktest.Mount(t, options)
}
