package backup

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/sys/diskspace"
	"banyan/internal/testing/needs"
	"banyan/model"
)

const mib = 1 << 20

// smallDisk mounts a disk with a reserve of 8 MiB, and leaves so much free above that.
func smallDisk(t *testing.T, spare int64) string {
	t.Helper()
	needs.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=128m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })

	disk := diskspace.Of(dir)
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, disk.Free-disk.Reserve()-spare), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// moveTo makes backups use another disk. The database that they copy stays where it is.
func (f *fixture) moveTo(disk string) {
	f.t.Helper()
	for _, name := range []string{partRoot, partSecret} {
		content, err := os.ReadFile(filepath.Join(f.Dir, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(disk, name), content, 0o600)
		}
		if err != nil {
			f.t.Fatal(err)
		}
	}
	f.Dir = disk
}

func writeNoise(file string, size int) error {
	noise := make([]byte, size)
	_, _ = rand.Read(noise)
	return os.WriteFile(file, noise, 0o600)
}

func TestBackupNeedsRoomForOneCopyOfHistory(t *testing.T) {
	f, disk := newFixture(t, "berlin"), smallDisk(t, 20*mib)
	f.moveTo(disk)
	f.History = func(_ context.Context, file string) error { return writeNoise(file, 16*mib) }

	file := filepath.Join(disk, "berlin.banyan")
	if _, err := Make(t.Context(), f.Source, file, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(t.Context(), file, f.key, t.TempDir(), nil); err != nil {
		t.Error(err)
	}
}

func TestBackupsLeaveTheReserve(t *testing.T) {
	f, disk := newFixture(t, "berlin"), smallDisk(t, 64<<10)
	refused := func(what string, err error) {
		t.Helper()
		kindIs(t, what, err, model.KindExhausted)
		if !strings.Contains(err.Error(), "disk space") {
			t.Errorf("%s: %v", what, err)
		}
	}
	f.fill2(4000)
	file, _ := f.make()

	_, err := f.restore(file, filepath.Join(disk, "node"))
	refused("a restore", err)

	f.moveTo(disk)
	_, err = Make(t.Context(), f.Source, filepath.Join(t.TempDir(), "berlin.banyan"), nil)
	refused("the copy of the database", err)
}

func TestBackupOfEventsStopsAtTheReserve(t *testing.T) {
	f, disk := newFixture(t, "berlin"), smallDisk(t, 4*mib)
	f.moveTo(disk)
	events := filepath.Join(t.TempDir(), "events.db")
	if err := writeNoise(events, 16*mib); err != nil {
		t.Fatal(err)
	}
	f.Events = func(_ context.Context, dir string) error {
		if err := os.Mkdir(filepath.Join(dir, "events"), 0o700); err != nil {
			return err
		}
		return os.Symlink(events, filepath.Join(dir, "events", "00000001.db"))
	}

	_, err := Make(t.Context(), f.Source, filepath.Join(disk, "berlin.banyan"), nil)
	kindIs(t, "the backup", err, model.KindExhausted)
	if !strings.Contains(err.Error(), "left for alerts and events") {
		t.Error(err)
	}
	if info, err := os.Stat(events); err != nil || info.Sys().(*syscall.Stat_t).Blocks*512 < info.Size() {
		t.Errorf("the file of the event log was consumed: %v", err)
	}
}

func TestSitesThatSendAtOnceLeaveRoom(t *testing.T) {
	disk := smallDisk(t, 40*mib)
	shelf := NewShelf(filepath.Join(disk, "kept"), 2)
	var incoming []*Incoming
	for site := range byte(3) {
		i, err := shelf.Take(model.NodeID{site + 1}, Offer{Size: 15 * mib}, 100*mib)
		if err != nil {
			t.Fatal(err)
		}
		defer i.Stop()
		incoming = append(incoming, i)
	}

	var err error
	for n := 0; n < 3*15 && err == nil; n++ {
		_, err = incoming[n%3].Write(make([]byte, mib))
	}
	kindIs(t, "the last chunk", err, model.KindExhausted)
	if diskspace.Of(disk).Free < reserve {
		t.Errorf("%d bytes are left", diskspace.Of(disk).Free)
	}
}
