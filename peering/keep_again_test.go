package peering

import (
	"bytes"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/waittest"
	"banyan/model"
)

// changingShelf is a shelf whose limit and disk change.
type changingShelf struct {
	memoryShelf
	limit atomic.Int64 // of one backup
	room  atomic.Int64 // of the disk
}

func (s *changingShelf) Keeps(link string) (int64, []byte) {
	_, newest := s.memoryShelf.Keeps(link)
	return s.limit.Load(), newest
}

func (s *changingShelf) Take(link string, sum []byte, size int64) (Taking, error) {
	if most := s.limit.Load(); size > most {
		return nil, model.Errorf(model.KindExhausted, "%d bytes are kept at most", most)
	}
	taking, err := s.memoryShelf.Take(link, sum, size)
	return changingTaking{taking, s}, err
}

type changingTaking struct {
	Taking
	shelf *changingShelf
}

func (t changingTaking) Write(b []byte) (int, error) {
	if t.Offset()+int64(len(b)) > t.shelf.room.Load() {
		return 0, model.Errorf(model.KindExhausted, "the disk is full")
	}
	return t.Taking.Write(b)
}

func (t changingTaking) Stop() {
	t.shelf.mu.Lock()
	defer t.shelf.mu.Unlock()
	t.shelf.part = nil
}

// A backup that is refused, before or during its upload, does not prevent the next one from being
// stored over the same connection.
func TestNextBackupIsKept(t *testing.T) {
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	berlin.put("/a")
	shelf, backups := &changingShelf{memoryShelf: memoryShelf{most: 1 << 30}}, &memoryBackups{}
	hq.hub.cfg.Shelf, berlin.hub.cfg.Backups = shelf, backups
	hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, true, berlin.address)})
	berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
	waittest.Until(t, "the value is there", hq.reads("/m/a:interval", "1s good"))
	steps := []struct {
		limit, room int64
		told        string
	}{
		{0, 1 << 30, "0 bytes are kept at most"},
		{1 << 10, 1 << 30, "1024 bytes are kept at most"},
		{1 << 20, 100_000, "the disk is full"}, // with more of it on its way
		{1 << 20, 1 << 30, "kept"},
	}
	for i, step := range steps {
		shelf.limit.Store(step.limit)
		shelf.room.Store(step.room)
		backups.put(bytes.Repeat([]byte{byte(i + 1)}, 1<<20))
		waittest.Until(t, "the provider is told: "+step.told, func() bool {
			berlin.hub.BackupReady("up")
			return strings.HasSuffix(backups.last(), step.told)
		})
	}
}

// replacedBackups has a backup that is replaced some times between its offer and its being read.
type replacedBackups struct {
	memoryBackups
	times atomic.Int64
}

func (r *replacedBackups) Backup(link string) (Backup, bool) {
	b, some := r.memoryBackups.Backup(link)
	if open := b.Open; some {
		b.Open = func() (io.ReadSeekCloser, error) {
			if r.times.Add(-1) >= 0 {
				return nil, os.ErrNotExist
			}
			return open()
		}
	}
	return b, some
}

// A stream that ended, as where the backup was replaced meanwhile, is followed by another over the same connection.
func TestBackupsGoOnAfterAStream(t *testing.T) {
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	berlin.put("/a")
	shelf, backups := &memoryShelf{most: 1 << 20}, &replacedBackups{}
	backups.times.Store(2)
	backups.put([]byte("sealed"))
	hq.hub.cfg.Shelf, berlin.hub.cfg.Backups = shelf, backups
	hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, true, berlin.address)})
	berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
	waittest.Until(t, "the backup is kept", func() bool {
		berlin.hub.BackupReady("up")
		return backups.last() == "kept"
	})
}
