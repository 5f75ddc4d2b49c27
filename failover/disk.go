package failover

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"banyan/model"
)

const (
	probeFile = "disk.probe" // in the node's directory
	// minProbeInterval is the shortest time between two test writes.
	minProbeInterval = 2 * time.Second
	// SlowDisk is the duration of a test write at which a disk counts as slow.
	SlowDisk = time.Second
	// writeGrace is how long a real write may take before it counts as waiting for the disk. It may
	// also be computing, or waiting for a reader.
	writeGrace = 2 * time.Minute

	// How long a write may take before the disk counts as hung. A single node has no other member to
	// fail over to, and often has a slower disk.
	memberHungAfter = 5 * time.Second
	soloHungAfter   = 10 * time.Second
)

// diskWatch measures disk latency by overwriting and syncing one byte. That needs almost no CPU and
// no lock, so a busy node is not mistaken for one whose disk hangs. It probes only on request or
// when a real write is slow, which spares the flash memory of an idle node.
//
// Only close waits for the disk. write and close do nothing on a nil diskWatch.
type diskWatch struct {
	file  string
	fault func(step string) error // as in store.Config; may be nil

	probes sync.WaitGroup

	mu      sync.Mutex // guards the rest
	closed  bool
	began   time.Time                 // start of the running probe; zero if there is none
	ended   time.Time                 // end of the last probe
	took    time.Duration             // duration of the last probe
	slowEnd time.Time                 // end of the last slow probe
	writes  map[*time.Timer]time.Time // start of each real write in progress
}

func newDiskWatch(dir string, fault func(string) error) *diskWatch {
	return &diskWatch{file: filepath.Join(dir, probeFile), fault: fault, ended: time.Now(), writes: map[*time.Timer]time.Time{}}
}

// write notes that a real write begins. The caller calls done when it has ended.
func (w *diskWatch) write() (done func()) {
	if w == nil {
		return func() {}
	}
	timer := time.AfterFunc(SlowDisk, func() { w.delay() })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes[timer] = time.Now()
	return func() {
		timer.Stop()
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.writes, timer)
	}
}

// delay returns how long the disk has left a write unanswered, and how long the last probe took. It
// starts a probe if one is due.
func (w *diskWatch) delay() (waiting, took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.began.IsZero() {
		waiting = time.Since(w.began)
	} else if !w.closed && time.Since(w.ended) >= minProbeInterval {
		w.began = time.Now()
		w.probes.Go(w.probe)
	}
	for _, began := range w.writes {
		waiting = max(waiting, time.Since(began)-writeGrace)
	}
	return waiting, w.took
}

// probe ignores errors: a disk that refuses a write does not hang, and real writes report that.
func (w *diskWatch) probe() {
	if w.fault != nil {
		_ = w.fault("probe")
	}
	if file, err := os.OpenFile(w.file, os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_, _ = file.Write([]byte{'\n'})
		_ = file.Sync()
		_ = file.Close()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = time.Now()
	w.took = time.Since(w.began)
	w.began = time.Time{}
	if w.took >= SlowDisk {
		w.slowEnd = w.ended
	}
}

// slowWithin reports whether the disk is slow, or was within the given time.
func (w *diskWatch) slowWithin(d time.Duration) bool {
	waiting, _ := w.delay()
	w.mu.Lock()
	defer w.mu.Unlock()
	return waiting >= SlowDisk || time.Since(w.slowEnd) < d
}

func (w *diskWatch) close() {
	if w == nil {
		return
	}
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	w.probes.Wait()
}

func hungDisk(waiting time.Duration) error {
	return &model.Error{
		Kind: model.KindUnavailable, Detail: "the disk has not answered a write for " + waiting.Round(time.Second).String(),
		Remedy: "check the disk and the kernel log; the node goes on when the disk answers",
	}
}
