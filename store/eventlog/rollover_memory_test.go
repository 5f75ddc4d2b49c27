package eventlog

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
)

// Segments are written, sealed, compacted, read and dropped, each with new sources and contexts.
func TestHeavyRolloverLeavesNothingBehind(t *testing.T) {
	needs.Time(t)
	l, now := openEvents(t, Config{}), arrival
	roll := func(segments int) (heap, sqlite int64, files, goroutines int) {
		for range segments {
			now += model.Time(24 * time.Hour)
			events := sampleEvents(200, 0, l.node.NewID())
			for i := range events {
				events[i].Source = fmt.Sprint(now, "-", i)
			}
			_, err := l.Write([]*Recording{{Arrived: now, Events: events}})
			l.mustSeal()
			if err := errors.Join(err, l.Maintain(t.Context()), l.Tend(t.Context(), now, Retention{Age: 72 * time.Hour})); err != nil {
				t.Fatal(err)
			}
			if left := len(l.all(Query{})); left == 0 || left > 20*len(events) {
				t.Fatalf("%d events are left", left)
			}
		}

		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		open, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("heap %d KiB, SQLite %d KiB, %d files, %d goroutines", stats.HeapAlloc>>10, store.Taken()>>10, len(open), runtime.NumGoroutine())
		return int64(stats.HeapAlloc), store.Taken(), len(open), runtime.NumGoroutine()
	}

	heap, sqlite, files, goroutines := roll(20)
	laterHeap, laterSQLite, laterFiles, laterGoroutines := roll(100)
	if laterHeap-heap > 512<<10 || laterSQLite-sqlite > 1<<20 {
		t.Error("memory grows with the segments that were dropped")
	}
	if laterFiles-files > 10 || laterGoroutines-goroutines > 10 {
		t.Error("files or goroutines outlive their segments")
	}
}
