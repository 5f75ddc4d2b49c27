package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// unlisted runs do while the files of a directory can be opened and not listed, for root as well.
func unlisted(t *testing.T, dir string, do func()) {
	t.Helper()
	if err := os.Chmod(dir, 0o300); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends along with its reduced privileges
		header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
		var may [2]unix.CapUserData
		err := unix.Capget(&header, &may[0])
		may[0].Effective &^= 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_DAC_READ_SEARCH
		if err = errors.Join(err, unix.Capset(&header, &may[0])); err == nil {
			do()
		}
		done <- err
	}()
	if err := errors.Join(<-done, os.Chmod(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
}

// TestShelfThatCannotBeListed checks that an unlistable store accepts no backup, which would be
// numbered as the oldest. Unreadable backups keep their numbers.
func TestShelfThatCannotBeListed(t *testing.T) {
	f := newFixture(t, "berlin")
	shelf := NewShelf(filepath.Join(t.TempDir(), "kept"), 2)
	put := func(finish func(*Incoming)) Sum {
		t.Helper()
		file, _ := f.make()
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		i, err := shelf.Take(f.Node, Offer{int64(len(content)), sumOf(content)}, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := i.Write(content); err != nil {
			t.Fatal(err)
		}
		finish(i)
		return sumOf(content)
	}
	take := func(i *Incoming) {
		if _, err := i.Finish(); err != nil {
			t.Error(err)
		}
	}
	put(take)
	second := put(take)
	put(func(i *Incoming) {
		unlisted(t, filepath.Join(shelf.dir, f.Node.String()), func() {
			if _, err := i.Finish(); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("finishing: %v", err)
			}
			if _, err := shelf.Newest(f.Node); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("asking for the newest: %v", err)
			}
		})
	})
	dir := filepath.Join(shelf.dir, f.Node.String())
	names := left(t, dir)
	if kept, _ := shelf.Newest(f.Node); kept.Sum != second || len(names) != 2 {
		t.Errorf("the newest is number %d of %v", kept.number, names)
	}
	for _, name := range names {
		if err := os.Truncate(filepath.Join(dir, name), 1); err != nil {
			t.Fatal(err)
		}
	}
	put(take)
	if kept, _ := shelf.Newest(f.Node); kept.number != 3 {
		t.Errorf("behind two that cannot be read comes number %d", kept.number)
	}
}
