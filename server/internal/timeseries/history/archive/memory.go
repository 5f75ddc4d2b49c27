package archive

import "math"

// Divisors of the process's memory limit. A buffer takes about a third more memory than it holds.
const (
	// Buffers that reach 1/compactShare of the limit are compacted early. That costs disk writes, so
	// the fraction is not smaller.
	compactShare = 16
	// At 1/shedShare, samples are shed. That happens only while the disk does not keep up, and gaps
	// are better than being killed for lack of memory.
	shedShare = 4
)

// memoryShare returns a fraction of the process's memory limit, in bytes.
func (s *Settings) memoryShare(divisor int64) int {
	if s.Memory == nil {
		return math.MaxInt32
	}
	return int(min(s.Memory()/divisor, math.MaxInt32))
}

// compactLimit is the size of all buffers at which they are compacted, however many series there are.
func (s *Settings) compactLimit() int { return min(s.bufferLimit()/2, s.memoryShare(compactShare)) }
