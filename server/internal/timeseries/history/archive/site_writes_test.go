package archive

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	siteDay = 24 * time.Hour
	// agingFlushes spares the days that are not measured 60,000 syncs, and leaves the same blocks.
	agingFlushes = 5 * time.Minute
	// freeingWatched is how long the size is watched after retention is lowered.
	freeingWatched = 4 * time.Hour
)

// TestWritesOfASite records a week, fills the budget, measures the next day, and lowers retention to
// one day. BANYAN_SITE has the site's variables and the seconds between polls. Up to ten switches stand for the
// site, or BANYAN_SITE_SWITCHES of them. It knows the store only by the archive's exported methods.
//
// It prints, scaled to the site: the bytes a day that are written beyond the flushes of a new node, the
// growth in bytes a day, the size before and after lowering retention, and the minutes until the space
// was free, or -1.
func TestWritesOfASite(t *testing.T) {
	var variables, seconds int64
	if _, err := fmt.Sscan(os.Getenv("BANYAN_SITE"), &variables, &seconds); err != nil {
		t.Skip("make bench ONLY=P16 runs it")
	}
	switches, _ := strconv.Atoi(os.Getenv("BANYAN_SITE_SWITCHES"))
	perSwitch := switchPorts * len(portSchema().Variables)
	switches = cmp.Or(switches, min(10, max(3, int(variables)/perSwitch)))
	scale := float64(variables) / float64(switches*perSwitch)

	for name, digits := range map[string]int{"exact": 0, "rounded": 4} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, rule := newSite(t, switches, time.Duration(seconds)*time.Second), Rule{Record: true, RateDigits: digits}
				s.start(0, siteSettings(siteBudget, rule))
				s.pollFor(max(4*time.Minute, s.every))
				newFlushes, _ := s.writesDuring(10 * time.Minute)

				budget, growth := s.fillBudget(rule)
				flushes, rarer := s.writesOfAFullDay()
				t.Logf("MB a day of the model: flushes %.1f when new and %.1f when old, the rest %.1f", newFlushes/1e6, flushes/1e6, rarer/1e6)
				// What age adds to a flush is pages of bookkeeping, which do not multiply with the series.
				written := rarer*scale + max(flushes-newFlushes, 0)

				rule.Retention = siteDay
				before, after, minutes := s.freeing(siteSettings(budget, rule))
				fmt.Printf("daily: %.0f %.0f %.0f %.0f %.0f\n", written, growth*scale, before*scale, after*scale, minutes)
			})
		})
	}
}

// fillBudget records a week, and goes on under a budget for about that much until it is full. It returns
// the budget, and the daily growth in the week.
func (s *site) fillBudget(rule Rule) (budget int64, growth float64) {
	s.stop()
	s.start(agingFlushes, siteSettings(siteBudget, rule))
	s.pollFor(2 * siteDay)
	second := s.Status().Bytes
	s.pollFor(5 * siteDay)
	week := s.Status().Bytes

	budget = max(week+week/16, MinBytes) // the archive keeps a part of it free
	s.Configure(siteSettings(budget, rule))
	for first, hours := s.oldestSample(), 0; s.oldestSample() == first; hours++ {
		if hours == 7*24 {
			s.t.Fatal("the model is too small to fill the smallest budget; raise BANYAN_SITE_SWITCHES")
		}
		s.pollFor(time.Hour)
	}

	s.stop()
	s.start(0, siteSettings(budget, rule))
	s.pollFor(2 * time.Hour) // a start has writes of its own
	return budget, float64(week-second) / 5
}

// oldestSample returns the time of the first sample that a busy counter still has.
func (s *site) oldestSample() int64 {
	port := &s.ports[0].Context
	found, err := s.Read(s.t.Context(), KeyOf(port, &port.Schema.Variables[0]), Range{From: 1, Until: math.MaxInt64, Limit: 10})
	at := slices.IndexFunc(found.Points, func(p Point) bool { return p.Good() })
	if err != nil || at < 0 {
		s.t.Fatalf("no samples: %v", err)
	}
	return found.Points[at].Time
}

// writesOfAFullDay is writesDuring a day in which the budget must delete samples.
func (s *site) writesOfAFullDay() (flushes, rarer float64) {
	before := s.oldestSample()
	flushes, rarer = s.writesDuring(siteDay)
	deleted := time.Duration(s.oldestSample()-before) * time.Millisecond
	if deleted == 0 {
		s.t.Fatal("the budget has deleted nothing in a day")
	}
	s.t.Logf("samples reached back %s, and the day deleted %s of them", time.Since(time.UnixMilli(before)).Round(time.Hour), deleted.Round(time.Hour))
	return flushes, rarer
}

// writesDuring polls for a time, and returns bytes a day: those of flushes, and all others. It tells
// them apart by the minute, since most minutes have only flushes, and anything else writes far more.
func (s *site) writesDuring(lasts time.Duration) (flushes, rarer float64) {
	step := (time.Minute + s.every - 1) / s.every * s.every
	steps := make([]float64, max(lasts/step, 1))
	for i := range steps {
		before := s.written()
		s.pollFor(step)
		steps[i] = float64(s.written()-before) * float64(siteDay/time.Second) / step.Seconds()
	}

	slices.Sort(steps)
	quiet, _ := slices.BinarySearch(steps, 1.5*steps[len(steps)/2]+1)
	flushes = meanOf(steps[:quiet])
	return flushes, meanOf(steps) - flushes
}

func meanOf(values []float64) (mean float64) {
	for _, v := range values {
		mean += v / float64(len(values))
	}
	return mean
}

// freeing applies a shorter retention. It returns the size before, the smallest size afterwards, and
// the minutes until nine tenths of the difference were free. Those are -1 if not even half came free.
func (s *site) freeing(settings *Settings) (before, after, minutes float64) {
	step := max(time.Minute, s.every)
	sizes := []int64{s.Status().Bytes}
	s.Configure(settings)
	for range freeingWatched / step {
		s.pollFor(step)
		sizes = append(sizes, s.Status().Bytes)
	}

	first, smallest := sizes[0], slices.Min(sizes)
	if smallest > first/2 {
		return float64(first), float64(smallest), -1
	}
	steps := slices.IndexFunc(sizes, func(size int64) bool { return size <= smallest+(first-smallest)/10 })
	return float64(first), float64(smallest), float64(steps) * step.Minutes()
}

func (s *site) written() (bytes int64) {
	text, _ := os.ReadFile("/proc/self/io")
	_, rest, _ := strings.Cut(string(text), "\nwrite_bytes:")
	if _, err := fmt.Sscan(rest, &bytes); err != nil || bytes == 0 {
		s.t.Fatal("the kernel counts no writes; set TMPDIR to a directory on a disk")
	}
	return bytes
}
