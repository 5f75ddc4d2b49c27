package topologies

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/store"
)

// footprint is what the process holds. Sizes are in KiB.
type footprint struct {
	heap, sqlite, anonymous, goroutines, files int

	// The parts of anonymous memory that Go holds beside the live heap. What remains is the C library's.
	fragments, runtime int
}

func measureFootprint(t *testing.T) footprint {
	synctest.Wait()
	runtime.GC() // the second collection, below, empties the pools
	debug.FreeOSMemory()
	store.GiveBack()

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	files, err := os.ReadDir("/proc/self/fd")
	noError(t, err)
	f := footprint{heap: int(stats.HeapAlloc >> 10), sqlite: int(store.Taken() >> 10), goroutines: runtime.NumGoroutine(), files: len(files)}
	f.fragments = int((stats.HeapSys - stats.HeapReleased - stats.HeapAlloc) >> 10)
	f.runtime = int((stats.Sys - stats.HeapSys) >> 10) // stacks, metadata and profiles

	status, err := os.ReadFile("/proc/self/status")
	noError(t, err)
	_, anonymous, _ := strings.Cut(string(status), "RssAnon:")
	_, err = fmt.Sscan(anonymous, &f.anonymous)
	noError(t, err)
	return f
}

func saveProfiles(t *testing.T, dir string, hour int) {
	for _, name := range []string{"heap", "goroutine"} {
		var profile bytes.Buffer
		noError(t, pprof.Lookup(name).WriteTo(&profile, 0))
		noError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%03d.%s", hour, name)), profile.Bytes(), 0o600))
	}
}

// Limits of growth after the first hour, for all four nodes together. Buffers and pools that have
// their own limits are still filling then; see "Memory over time" in docs/reference/performance.md.
const (
	heapGrowthPerHour = 3 << 10 // KiB
	sqliteGrowth      = 24 << 10
	goroutineGrowth   = 5 // less than one for each round
	fileGrowth        = 40
)

func checkGrowth(t *testing.T, hourly []footprint) {
	first, last := hourly[0], hourly[len(hourly)-1]
	for _, figure := range []struct {
		name         string
		grown, limit int
	}{
		{"the live heap, in KiB,", last.heap - first.heap, heapGrowthPerHour * (len(hourly) - 1)},
		{"SQLite's memory, in KiB,", last.sqlite - first.sqlite, sqliteGrowth},
		{"the number of goroutines", last.goroutines - first.goroutines, goroutineGrowth},
		{"the number of open files", last.files - first.files, fileGrowth},
	} {
		if figure.grown > figure.limit {
			t.Errorf("%s has grown by %d, want at most %d", figure.name, figure.grown, figure.limit)
		}
	}
}

// TestSoakMemory churns for as many hours of virtual time as BANYAN_SOAK says, and at least two.
func TestSoakMemory(t *testing.T) {
	lasts, err := time.ParseDuration(os.Getenv("BANYAN_SOAK"))
	if err != nil {
		t.Skip("BANYAN_SOAK does not say for how long")
	}
	profiles := os.Getenv("SOAK_HEAPS")
	if profiles != "" {
		runtime.MemProfileRate = 16 << 10
	}
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer webhook.Close()

	inNetworkOf(t, churnTiers, func(n *alertNetwork) {
		c := newChurn(n, webhook.URL)
		var hourly []footprint
		for hour := 1; hour <= max(2, int(lasts.Hours())); hour++ {
			for range time.Hour / churnRound {
				c.run()
			}
			hourly = append(hourly, measureFootprint(n.T))
			n.Logf("hour %d: %+v", hour, hourly[hour-1])
			if profiles != "" {
				saveProfiles(n.T, profiles, hour)
			}
		}
		checkGrowth(n.T, hourly)
	})
}
