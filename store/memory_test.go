package store

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/store/internal/sqlite"
)

var resident = regexp.MustCompile(`RssAnon:\s+(\d+) kB`)

// TestMemoryOfMirrorsIsGivenBack checks that SQLite's memory for files that many threads had open is
// released to the OS once they are closed.
func TestMemoryOfMirrorsIsGivenBack(t *testing.T) {
	taken := func() int {
		status, err := os.ReadFile("/proc/self/status")
		if err != nil {
			t.Skip("there is no /proc here")
		}
		kib, err := strconv.Atoi(string(resident.FindSubmatch(status)[1]))
		if err != nil {
			t.Fatal(err)
		}
		return kib
	}
	dir := t.TempDir()
	var opened, work sync.WaitGroup
	opened.Add(100)
	for i := range 100 {
		work.Go(func() {
			s, err := sqlite.OpenSession(t.Context(), filepath.Join(dir, strconv.Itoa(i)), sqlite.Cache, "mirror")
			opened.Done()
			if err != nil {
				t.Error(err)
				return
			}
			opened.Wait()
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	work.Wait()
	before := taken()
	GiveBack()
	after := taken()
	t.Logf("resident before %d KiB, after %d", before, after)
	if before-after < 4<<10 {
		t.Errorf("of %d KiB %d were given back", before, before-after)
	}
}

// TestMemoryOfALongLifeIsBounded checks that the page cache stays within its limit however much is
// written to the node's database.
func TestMemoryOfALongLifeIsBounded(t *testing.T) {
	needs.Time(t)
	n, before := openNode(t, Config{Dir: t.TempDir()}), Taken()
	for range 60 {
		n.submit(auditRows()...)
	}
	var size int64
	for _, file := range []string{n.nodeFile(), n.nodeFile() + "-wal"} {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	most := int64(sqlite.Authoritative.CachePages+4<<10) << 10
	took := Taken() - before
	t.Logf("%d KiB of a file of %d KiB", took>>10, size>>10)
	if size < 3*most/2 || took > most {
		t.Errorf("%d KiB are held of %d", took>>10, size>>10)
	}
}

// TestMemoryOfAQuietLifeStays checks that a node that writes a little all the time caches only recent
// pages, instead of filling its cache over hours.
func TestMemoryOfAQuietLifeStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, before := openNode(t, Config{Dir: t.TempDir()}), Taken()
		for range 20 {
			n.submit(auditRows()...)
			time.Sleep(sqlite.PageCacheLifetime / 2)
		}
		if took := Taken() - before; took > 2<<20 {
			t.Errorf("%d KiB are held", took>>10)
		}
	})
}

// auditRows are commits that take some 300 KiB of the file.
func auditRows() []Commit {
	commits := make([]Commit, 1000)
	for i := range commits {
		commits[i].Changes = []Change{Audit{Who: "alice", Operation: "set", Path: "/devices/pump", What: strings.Repeat("x", 200)}}
	}
	return commits
}
