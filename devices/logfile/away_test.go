package logfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/model"
)

// away is a folder of logs that goes and comes back, as one on a file server does.
type away struct {
	t      *testing.T
	folder string
	d      *device
	r      *devicetest.Recorder
}

func newAway(t *testing.T, name string, more ...any) *away {
	a := &away{t: t, folder: filepath.Join(t.TempDir(), "logs"), r: newRecorder()}
	if err := os.Mkdir(a.folder, 0o700); err != nil {
		t.Fatal(err)
	}
	a.d = opened(t, settingsOf(filepath.Join(a.folder, name), more...))
	return a
}

// goes replaces the folder with something else, and returns a function that restores it.
func (a *away) goes(leave func() error) (back func()) {
	a.t.Helper()
	rename(a.t, a.folder, a.folder+".away")
	if err := leave(); err != nil {
		a.t.Fatal(err)
	}
	return func() {
		if err := os.RemoveAll(a.folder); err != nil {
			a.t.Fatal(err)
		}
		rename(a.t, a.folder+".away", a.folder)
	}
}

func (a *away) nothing() error { return nil }
func (a *away) file() error    { return os.WriteFile(a.folder, nil, 0o600) } // it cannot be listed, by root neither
func (a *away) empty() error   { return os.Mkdir(a.folder, 0o700) }          // where something is to be mounted

func (a *away) follow() *follower {
	a.t.Helper()
	f, err := newFollower(a.t.Context(), &a.d.options, &a.d.counts, a.r)
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(f.close)
	return f
}

// round does what a follower does from one wait to the next, and compares all that was recorded since the beginning.
func (a *away) round(f *follower, want string) {
	a.t.Helper()
	now := time.Now()
	f.scan(now)
	for range 10 {
		if !f.collect(now) {
			break
		}
	}
	if err := f.record(a.t.Context()); err != nil {
		a.t.Fatal(err)
	}
	if got := messages(a.r); got != want {
		a.t.Errorf("got %q, expected %q", got, want)
	}
}

// TestStartWithoutFolder checks that read positions are preserved if the folder is missing at
// startup.
func TestStartWithoutFolder(t *testing.T) {
	for _, name := range []string{"app.log", "*.log"} {
		a := newAway(t, name, "from_beginning", true)
		path := filepath.Join(a.folder, "app.log")
		write(t, path, "1\n")
		a.round(a.follow(), "1")
		for _, leave := range []func() error{a.nothing, a.file, a.empty} {
			back := a.goes(leave)
			f, err := newFollower(t.Context(), &a.d.options, &a.d.counts, a.r)
			if err == nil {
				back()
				a.round(f, "1")
				t.Fatal("it begins without its files")
			}
			if model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), a.folder) {
				t.Error(err)
			}
			back()
		}
		write(t, path, "2\n")
		a.round(a.follow(), "1|2")
	}
}

// TestStartWithoutWhatALinkLeadsTo checks that a log behind a symbolic link is not read again if its
// target appears only after the node starts.
func TestStartWithoutWhatALinkLeadsTo(t *testing.T) {
	a := newAway(t, "app.log", "from_beginning", true)
	disk := filepath.Join(t.TempDir(), "disk")
	if err := errors.Join(os.Mkdir(disk, 0o700), os.Symlink(filepath.Join(disk, "app.log"), filepath.Join(a.folder, "app.log"))); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(disk, "app.log"), "1\n")
	a.round(a.follow(), "1")
	rename(t, disk, disk+".away")
	if f, err := newFollower(t.Context(), &a.d.options, &a.d.counts, a.r); err == nil {
		f.close()
		t.Error("it begins without its file")
	}
	rename(t, disk+".away", disk)
	write(t, filepath.Join(disk, "app.log"), "2\n")
	a.round(a.follow(), "1|2")
}

// TestCutOffWithoutFolder checks that a file that was copied and truncated while its folder was
// missing is searched for until the folder returns.
func TestCutOffWithoutFolder(t *testing.T) {
	a := newAway(t, "app.log", "from_beginning", true)
	path := filepath.Join(a.folder, "app.log")
	write(t, path, "1\n")
	f := a.follow()
	a.round(f, "1")
	write(t, path, "2\n")
	write(t, path+".1", "1\n2\n")
	truncate(t, path)
	back := a.goes(a.file)
	a.round(f, "1")
	back()
	a.round(f, "1|2")
	write(t, path, "3\n")
	a.round(f, "1|2|3")
}

// TestFirstLookWithoutFolder checks that files in a folder that could not be listed at the very first
// start count as pre-existing.
func TestFirstLookWithoutFolder(t *testing.T) {
	for _, name := range []string{"app.log", "*.log"} {
		a := newAway(t, name)
		path := filepath.Join(a.folder, "app.log")
		write(t, path, "old\n")
		back := a.goes(a.file)
		f := a.follow()
		a.round(f, "")
		if mark, _ := a.r.Mark(t.Context()); mark != nil {
			t.Error("the next start would not be the first")
		}
		back()
		a.round(f, "")
		write(t, path, "new\n")
		a.round(f, "new")
	}
}

// TestLookWithoutFolder checks that followed files are not treated as deleted when their folder
// cannot be listed.
func TestLookWithoutFolder(t *testing.T) {
	for _, name := range []string{"app.log", "*.log"} {
		a := newAway(t, name, "from_beginning", true)
		path := filepath.Join(a.folder, "app.log")
		write(t, path, "1\nhalf")
		f := a.follow()
		a.round(f, "1")
		f.trails[0].current.changed = time.Time{} // long ago: of a file that is gone, this would be the last line
		f.trails[0].current.drained = false
		back := a.goes(a.file)
		a.round(f, "1")
		back()
		write(t, path, " a line\n")
		a.round(f, "1|half a line")
	}
}
