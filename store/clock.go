package store

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

const (
	// ClockStep is the largest correction of the clock that is not treated as a jump.
	ClockStep = time.Minute

	clockFile = "clock.json"
	// saveClockEvery is how much running time a crash can turn into skipped time.
	saveClockEvery = time.Hour
	maxSkips       = 64
	// FirstYear is when the first release was made. An earlier clock is certainly wrong.
	FirstYear = 2026
)

// ClockJump is a jump of the clock from one time to another.
type ClockJump struct{ From, To time.Time }

// skip is a period that the clock jumped over, or in which the node did not run. The two cannot be
// told apart.
type skip struct {
	Until  time.Time     `json:"until"`
	Length time.Duration `json:"length"`
}

// clockState is the content of clockFile.
type clockState struct {
	Seen      time.Time `json:"seen"`               // the last reading of the clock
	Skips     []skip    `json:"skips,omitempty"`    // oldest first
	Corrected time.Time `json:"corrected,omitzero"` // see Store.ClockCorrected
	reachedState
}

// clockWatch compares the clock with the time that really passes, so that retention can count only
// the latter.
type clockWatch struct {
	file   string
	log    hclog.Logger
	now    func() model.Time
	uptime func() time.Duration // monotonic

	saving sync.Mutex // orders the writes of the file; taken before mu

	mu sync.Mutex // guards the rest
	clockState
	observed    bool          // the clock has been read since the start
	assumed     bool          // Seen came from assume, not from the clock
	seenAt, due time.Duration // uptimes; the file is written when due has passed
	last        ClockJump     // the newest jump since the start
}

// newClockWatch continues from the file in dir. A missing or damaged one is like a first start.
func newClockWatch(dir string, now func() model.Time, log hclog.Logger) *clockWatch {
	opened := time.Now()
	c := &clockWatch{file: filepath.Join(dir, clockFile), log: log, now: now, uptime: func() time.Duration { return time.Since(opened) }}
	if data, err := os.ReadFile(c.file); err != nil || json.Unmarshal(data, &c.clockState) != nil {
		c.clockState = clockState{}
	}
	return c
}

// assume supplies a time at which the node is known to have run. It is used only if the clock file
// is missing, as after a restore or an upgrade.
func (c *clockWatch) assume(ran time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Seen.IsZero() {
		c.Seen, c.assumed = ran, true
	}
}

// observe reads the clock, and records a jump if the reading differs from the one expected after
// the elapsed uptime. The caller holds mu.
func (c *clockWatch) observe() {
	now, uptime := c.now().Std(), c.uptime()
	expected := c.Seen.Add(uptime - c.seenAt)
	starting := !c.observed
	jumped := !c.Seen.IsZero() && now.Sub(expected).Abs() > ClockStep
	// The newest event may be from a clock that was ahead, so it does not prove that this one is behind.
	unproven := c.assumed && now.Before(expected) && now.Year() >= FirstYear
	c.shrinkLead(uptime - c.seenAt)
	c.Seen = now
	c.seenAt = uptime
	c.observed = true
	c.assumed = false
	if !jumped {
		return
	}

	if !unproven {
		c.applyJump(expected, now)
	}
	c.recordJump(expected, now)
	c.due = 0
	if !starting {
		c.last = ClockJump{expected, now}
	}
	if !starting || now.Before(expected) { // otherwise the node was probably just off
		c.log.Warn("the clock has jumped", "from", expected.UTC().Format(time.RFC3339), "to", now.UTC().Format(time.RFC3339))
	}
}

// recordJump adds a forward jump to Skips. A backward jump shortens or removes the skips that it
// undoes.
func (c *clockWatch) recordJump(from, to time.Time) {
	if to.After(from) {
		c.Skips = append(c.Skips, skip{Until: to, Length: to.Sub(from)})
		c.limitSkips()
		return
	}

	// The clock was set back, so skipped time after the new reading will now pass for real.
	c.Corrected = time.Time{}
	for n := len(c.Skips); n > 0 && c.Skips[n-1].Until.After(to); n = len(c.Skips) {
		last := &c.Skips[n-1]
		last.Length -= last.Until.Sub(to)
		last.Until = to
		if last.Length > -ClockStep && to.Year() >= FirstYear {
			c.Corrected = to
		}
		if last.Length <= 0 {
			c.Skips = c.Skips[:n-1]
		}
	}
}

// limitSkips merges the shortest skip into the one after it, if there are too many. That can only
// make data count as younger.
func (c *clockWatch) limitSkips() {
	if len(c.Skips) <= maxSkips {
		return
	}
	shortest := slices.MinFunc(c.Skips[:maxSkips], func(a, b skip) int { return cmp.Compare(a.Length, b.Length) })
	i := slices.Index(c.Skips, shortest)
	c.Skips[i+1].Length += shortest.Length
	c.Skips = slices.Delete(c.Skips, i, i+1)
}

// save writes the file if that is due. It may fail, as on a full disk: an outdated file only makes
// the next start skip more time.
func (c *clockWatch) save(closing bool) {
	if c == nil {
		return
	}
	c.saving.Lock()
	defer c.saving.Unlock()

	c.mu.Lock()
	if !c.observed || !closing && c.seenAt < c.due {
		c.mu.Unlock()
		return
	}
	c.due = c.seenAt + saveClockEvery
	data, err := json.Marshal(c.clockState)
	c.mu.Unlock()

	if err == nil {
		err = atomicfile.Replace(c.file, data, 0o600)
	}
	if err != nil {
		c.log.Debug("the clock's time cannot be saved", "error", err)
	}
}

// cutoff implements Store.Cutoff. Without a watch, the clock is trusted.
func (c *clockWatch) cutoff(now time.Time, age time.Duration) time.Time {
	if c == nil {
		return now.Add(-age)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.observe()
	if c.Seen.Before(now) { // it was set back since the caller read it
		now = c.Seen
	}
	cutoff := now.Add(-age)
	for _, s := range slices.Backward(c.Skips) {
		if s.Until.After(cutoff) {
			cutoff = cutoff.Add(-s.Length)
		}
	}
	return cutoff
}

// Cutoff returns the time before which data is older than age. Everything that deletes by age must
// use it. With Config.WatchClock, only the time that the node has run counts, so a clock that jumps
// ahead expires nothing. Nor does anything expire while a setting is damaged, since that may be the one
// which keeps it.
func (s *Store) Cutoff(now time.Time, age time.Duration) time.Time {
	cutoff := s.clock.cutoff(now, age)
	if len(s.Damaged()) > 0 && cutoff.Unix() > 0 {
		return time.Unix(0, 0)
	}
	return cutoff
}

// LastClockJump returns the newest jump since the start, or zero.
func (s *Store) LastClockJump() ClockJump {
	if s.clock == nil {
		return ClockJump{}
	}
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.observe()
	return s.clock.last
}

// ClockCorrected returns when the clock was set back after it had jumped ahead. It is zero if that
// has not happened, or if the clock has since been set back in another way.
func (s *Store) ClockCorrected() time.Time {
	if s.clock == nil {
		return time.Time{}
	}
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.observe()
	return s.clock.Corrected
}

// AssumeRanAt supplies a time at which the node is known to have run, such as that of its newest
// event. It counts only if the clock's file is missing.
func (s *Store) AssumeRanAt(ran time.Time) {
	if s.clock != nil {
		s.clock.assume(ran)
	}
}

// SaveClock writes the clock's file if that is due.
func (s *Store) SaveClock() { s.clock.save(false) }
