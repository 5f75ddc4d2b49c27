package journal

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"banyan/store"
)

// memory fails all commits after some, and applies the first of those if uncertain is set.
type memory struct {
	records   map[string][]byte
	left      int
	uncertain bool
}

func (m *memory) Records(_ context.Context, _, prefix string, visit func(string, []byte) error) (err error) {
	for _, key := range slices.Sorted(maps.Keys(m.records)) {
		if strings.HasPrefix(key, prefix) {
			err = errors.Join(err, visit(key, m.records[key]))
		}
	}
	return err
}

func (m *memory) Commit(_ context.Context, changes []store.Change) (err error) {
	m.left--
	if m.left < 0 {
		if err = errors.New("disk failure"); !m.uncertain || m.left < -1 {
			return err
		}
	}
	for _, change := range changes {
		switch c := change.(type) {
		case store.PutRecord:
			m.records[c.Key] = c.Value
		case store.DeleteRecord:
			delete(m.records, c.Key)
		}
	}
	return err
}

func TestAppendIsAtomicWhicheverCommitFails(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, large := t.Context(), bytes.Repeat([]byte("12345"), chunkBytes)
	for run := range 4 * 8 {
		replace, uncertain, restart := run&1 != 0, run&2 != 0, run&4 != 0
		m := &memory{records: map[string][]byte{}, left: 1 + run/8, uncertain: uncertain}
		j, _, err := Open(ctx, m, "a")
		must(err)
		must(j.Append(ctx, []byte("old"), false, Stamp{}))
		want := append([]byte("old"), large...)
		if replace {
			want = large
		}

		failed := j.Append(ctx, large, replace, Stamp{}) != nil
		m.left = 100
		reopened, content, err := Open(ctx, m, "a")
		must(err)
		if !bytes.Equal(content, want) && (!failed || string(content) != "old") {
			t.Fatalf("run %d: %d bytes are left of an append", run, len(content))
		}
		if restart {
			j, want = reopened, content
		} else if failed {
			must(j.Append(ctx, large, replace, Stamp{}))
		}

		must(j.Append(ctx, []byte("new"), false, Stamp{}))
		reopened, content, err = Open(ctx, m, "a")
		must(err)
		if string(content) != string(want)+"new" || len(reopened.garbage) > 0 {
			t.Fatalf("run %d: %d bytes, want %d; %d chunks are left over", run, len(content), len(want)+3, len(reopened.garbage))
		}
		must(Erase(ctx, m, "a"))
		if len(m.records) > 0 {
			t.Fatalf("run %d: %d records are not erased", run, len(m.records))
		}
	}
}
