package store

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"banyan/model"
)

func TestRecords(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	n.do(PutRecord{"one", "q/2", []byte("old")}, PutRecord{"one", "q/ä", nil}, PutRecord{"one", "q/1", []byte("a")},
		PutRecord{"one", "q/3", []byte("gone")}, PutRecord{"one", "r/1", []byte("other prefix")}, PutRecord{"two", "q/1", []byte("other space")})
	n.do(PutRecord{"one", "q/2", []byte("b")}, DeleteRecord{"one", "q/3"}, DeleteRecord{"one", "never there"})
	_, errs := n.submit(Commit{Changes: []Change{PutRecord{"one", "q/4", nil}, Remove{Target: At(model.MustPath("/missing"))}}})
	if errs[0] == nil {
		t.Fatal("a commit that removes a missing context succeeded")
	}
	n = n.reopen()

	var got []string
	err := n.Records(t.Context(), "one", "q/", func(key string, value []byte) error {
		got = append(got, key+"="+string(value))
		return nil
	})
	if want := []string{"q/1=a", "q/2=b", "q/ä="}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	got = nil
	err = n.RecordsBackward(t.Context(), "one", "q/", func(key string, _ []byte) error {
		got = append(got, key)
		return nil
	})
	if want := []string{"q/ä", "q/2", "q/1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("backward: got %q, %v; want %q", got, err, want)
	}
	if value, found, err := n.Record(t.Context(), "two", "q/1"); string(value) != "other space" || !found || err != nil {
		t.Errorf("got %q, %v, %v", value, found, err)
	}
	if _, found, err := n.Record(t.Context(), "one", "q/3"); found || err != nil {
		t.Errorf("a deleted record: %v, %v", found, err)
	}
	large := Commit{Class: ClassPeople, Changes: []Change{PutRecord{"one", "k", make([]byte, MaxRecordBytes+1)}}}
	if _, err := large.Validate(); model.KindOf(err) != model.KindExhausted {
		t.Errorf("a record over the limit: %v", err)
	}
}

func TestBackupsLackReplacedSecrets(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	n.do(PutRecord{ReplacedSpacePrefix + "x", "k", bytes.Repeat([]byte("former secret"), 1000)}, PutRecord{"other", "k", []byte("ordinary record")})

	file := filepath.Join(t.TempDir(), "node.db")
	if err := n.CopyForBackup(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	content, _ := os.ReadFile(file)
	if bytes.Contains(content, []byte("former secret")) || !bytes.Contains(content, []byte("ordinary record")) {
		t.Error("the copy must have the ordinary record alone")
	}
	if _, err := Inspect(t.Context(), file); err != nil {
		t.Error(err)
	}
	if left, _ := os.ReadDir(filepath.Dir(file)); len(left) != 1 {
		t.Errorf("the folder has %v", left)
	}
	if _, found, _ := n.Record(t.Context(), ReplacedSpacePrefix+"x", "k"); !found {
		t.Error("the node has lost the record")
	}
}

func TestErasedRecordsLeaveTheFiles(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	n.do(PutRecord{"one", "large", bytes.Repeat([]byte("canary"), 10_000)}, PutRecord{"one", "small", []byte("a canary")})
	n = n.reopen()
	n.do(PutRecord{"one", "recent", []byte("a canary")})
	n.do(Erasure, DeleteRecord{"one", "large"}, PutRecord{"one", "small", nil}, DeleteRecord{"one", "recent"})
	if err := n.KeepLogShort(); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"node.db", "node.db-wal"} {
		if content, err := os.ReadFile(filepath.Join(n.cfg.Dir, name)); err != nil || bytes.Contains(content, []byte("canary")) {
			t.Errorf("%s still has it (%v)", name, err)
		}
	}
}
