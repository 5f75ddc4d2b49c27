package mirror_test

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
)

// impatient is a context that is canceled when it was asked so many times.
type impatient struct {
	context.Context //nolint:containedctx // it is one
	cancel          context.CancelFunc
	left            atomic.Int64
}

func canceledAfter(t *testing.T, asked int) *impatient {
	c := &impatient{}
	c.Context, c.cancel = context.WithCancel(t.Context())
	t.Cleanup(c.cancel)
	c.left.Store(int64(asked))
	return c
}

func (c *impatient) Done() <-chan struct{} {
	if c.left.Add(-1) < 0 {
		c.cancel()
	}
	return c.Context.Done()
}

func (c *impatient) Err() error {
	c.Done()
	return c.Context.Err()
}

// fewFiles lets the process open so many more files until release is called.
func fewFiles(t *testing.T, more int) (release func()) {
	t.Helper()
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	next, err := syscall.Dup(0) // the least number that is free
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Close(next); err != nil {
		t.Fatal(err)
	}
	few := before
	few.Cur = uint64(next + more)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &few); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStartThatFails checks that a start that is cancelled at any point, or runs out of file
// descriptors, sets no file aside. The next start must find all data.
func TestStartThatFails(t *testing.T) {
	needs.Time(t)
	starts := map[string]func(t *testing.T, cfg store.Config, at int) (*store.Store, error){
		"stopped": func(t *testing.T, cfg store.Config, at int) (*store.Store, error) {
			return store.Open(canceledAfter(t, at), cfg)
		},
		"too many open files": func(t *testing.T, cfg store.Config, at int) (*store.Store, error) {
			defer fewFiles(t, at)()
			return store.Open(t.Context(), cfg)
		},
	}
	for name, start := range starts {
		t.Run(name, func(t *testing.T) {
			m := newMirrored(t)
			m.receive("/a", 1, 1, remoteState(1))
			m.mirror.Flush()
			kept := m.tree.ChangeHead()
			m.receive("/b", 2, 1, remoteState(2)) // forwarded, but not written
			told, before := m.tree.ChangeHead(), m.ChangeChain()
			m.create("/own", m.schema) // is written, and has a greater number
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			failed := 0
			for ; ; failed++ {
				s, err := start(t, store.Config{Dir: m.cfg.Dir, Node: nodeA}, failed)
				if err == nil {
					if err := s.Close(); err != nil {
						t.Fatal(err)
					}
					break
				}
				for _, pattern := range []string{"*.damaged", "mirrors/*.damaged"} {
					if found, _ := filepath.Glob(filepath.Join(m.cfg.Dir, pattern)); len(found) > 0 {
						t.Fatalf("start %d (%v) set aside: %v", failed, err, found)
					}
				}
			}
			if failed < 10 {
				t.Errorf("%d starts failed: this proves nothing", failed)
			}
			again := openMirrored(t, m.cfg.Dir, m.mount)
			if _, there := again.tree.Lookup(model.MustPath("/sites/berlin/a")); !there {
				t.Error("what was mirrored is gone")
			}
			if got := before.Common(told, again.ChangeChain()); got != kept {
				t.Errorf("one who heard of what was lost has a common history up to %d, want %d", got, kept)
			}
		})
	}
}
