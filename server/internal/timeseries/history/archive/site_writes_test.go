package archive

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// TestWritesOfASite prints two figures in bytes a day for each variable: what the archive writes beyond
// the flushes that its first minutes show, and how much it grows. BANYAN_SITE has the site's variables
// and the seconds between polls. Three switches stand for the site, with their share of the log.
func TestWritesOfASite(t *testing.T) {
	var variables, seconds int64
	if _, err := fmt.Sscan(os.Getenv("BANYAN_SITE"), &variables, &seconds); err != nil {
		t.Skip("make bench ONLY=P16 runs it")
	}

	const switches, window, day = 3, 10 * time.Minute, 24 * time.Hour
	modelled := int64(switches * switchPorts * len(portSchema().Variables))
	defer func(before int64) { maxLogExtension = before }(maxLogExtension)
	maxLogExtension = maxLogExtension * modelled / variables

	synctest.Test(t, func(t *testing.T) {
		s := startSite(t, switches, time.Duration(seconds)*time.Second)
		s.pollFor(max(4*time.Minute, s.every))
		flushes, _ := s.costOf(window)

		s.pollFor(storeWithin * time.Millisecond) // until every series has blocks
		written, grown := s.costOf(day)
		fmt.Println("daily:", (written-flushes*int64(day/window))/modelled, grown/modelled)
	})
}

// costOf polls for a time, and returns the bytes that were written and by which the database grew.
func (s *site) costOf(lasts time.Duration) (written, grown int64) {
	writtenBefore, usedBefore := s.written(), s.used()
	s.pollFor(lasts)
	return s.written() - writtenBefore, s.used() - usedBefore
}

func (s *site) written() (bytes int64) {
	text, _ := os.ReadFile("/proc/self/io")
	_, rest, _ := strings.Cut(string(text), "\nwrite_bytes:")
	if _, err := fmt.Sscan(rest, &bytes); err != nil || bytes == 0 {
		s.t.Fatal("the kernel counts no writes; set TMPDIR to a directory on a disk")
	}
	return bytes
}

func (s *site) used() (bytes int64) {
	err := s.withDisk(s.t.Context(), true, func() error {
		u, err := disk.UsageOf(s.t.Context(), s.db.SQL)
		bytes = u.Used
		return err
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return bytes
}
