package subscription

import "time"

// Batching at high rates. A publication of a few hundred samples costs more in wake-ups, frames and
// system calls, at both ends, than the samples themselves. So a follower that has sent large
// batches in quick succession pauses briefly, and is not woken meanwhile. Low or infrequent traffic
// is never delayed, since there the pause would only add a wake-up. The pause grows with the number
// of followers, because each one pays the overhead.
const (
	gatherFrom = 256 // samples
	gatherEach = 200 * time.Microsecond
	minGather  = time.Millisecond
	maxGather  = 10 * time.Millisecond
)

// Gather returns how long to pause after sending everything. It is non-zero once after each large
// batch that closely followed another, by the time passed to Advance.
func (f *Follower) Gather() time.Duration {
	if !f.sentLarge {
		return 0
	}
	before := f.sentLargeAt
	f.sentLarge, f.sentLargeAt = false, f.now
	pause := min(maxGather, max(minGather, time.Duration(f.view.followers.Load())*gatherEach))
	if time.Duration(f.now-before) > 2*pause {
		return 0
	}
	return pause - time.Duration(f.now)%pause // aligned, so that followers wake together and share batches
}
