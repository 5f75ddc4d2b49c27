package doctor

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Thresholds for clocks. A small skew misleads users who compare timestamps, and a large one breaks
// certificate validation.
const (
	skewWarning   = 2 * time.Second
	skewFailure   = 2 * time.Minute
	minYear       = 2025 // an earlier date means that the clock was never set
	minJump       = time.Second
	reportJumpFor = 24 * time.Hour
)

// Clock checks that the machine's clock is synchronized.
func Clock(now time.Time) []Finding {
	const remedy = "synchronise the clock with chrony, systemd-timesyncd or another NTP client"
	if now.Year() < minYear {
		return []Finding{Found("clock", Failed, remedy, "it says %s", now.UTC().Format(time.RFC3339))}
	}
	var state unix.Timex
	_, err := unix.Adjtimex(&state)
	switch {
	case err != nil:
		return []Finding{Found("clock", Unknown, "", "the synchronisation status cannot be read: %v", err)}
	case state.Status&unix.STA_UNSYNC != 0:
		return []Finding{Found("clock", Warning, remedy, "the system reports that the clock is not synchronised")}
	}
	return []Finding{Good("clock", "it is synchronised, with an error of at most %s", time.Duration(state.Maxerror)*time.Microsecond)}
}

// Skew checks how far another node's clock is ahead of this one's; skew is negative if it is
// behind.
func Skew(name string, skew time.Duration) (Finding, bool) {
	off := skew.Abs()
	if off < skewWarning {
		return Finding{}, false
	}
	state := Warning
	if off >= skewFailure {
		state = Failed
	}
	direction := "ahead of"
	if skew < 0 {
		direction = "behind"
	}
	return Found("clock", state, "check both clocks: values carry the time of the node that measured them", "the clock of %s is %s %s this one", name, off.Round(100*time.Millisecond), direction), true
}

// Jumps detects when the clock is set, by comparing the wall clock with the monotonic clock.
type Jumps struct {
	mu              sync.Mutex    // guards all below
	wall, monotonic time.Time     // wall and monotonic time at the previous Look
	last            time.Time     // when the last jump happened
	by              time.Duration // size of the last jump
	count           int
}

// Look checks for a jump. Call it every few seconds, with the node's clock and with time.Now.
func (j *Jumps) Look(nodeTime, monotonic time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.monotonic.IsZero() {
		j.compare(nodeTime, nodeTime.Round(0).Sub(j.wall), monotonic.Sub(j.monotonic))
	}
	j.wall, j.monotonic = nodeTime.Round(0), monotonic
}

func (j *Jumps) compare(now time.Time, wall, monotonic time.Duration) {
	if by := wall - monotonic; by.Abs() >= minJump {
		j.last, j.by = now, by
		j.count++
	}
}

// Findings reports a jump for one day.
func (j *Jumps) Findings(now time.Time) []Finding {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.count == 0 || now.Sub(j.last) > reportJumpFor {
		return nil
	}
	return []Finding{Found("clock", Warning, "check what sets the clock; suspending the machine has the same effect", "it jumped by %s at %s, %d times since the start",
		j.by.Round(time.Millisecond), j.last.UTC().Format(time.RFC3339), j.count)}
}
