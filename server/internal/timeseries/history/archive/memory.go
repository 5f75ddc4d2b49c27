package archive

import "math"

// Shares of the process's memory limit. A buffer takes about a third more than it holds.
const (
	// compactShare brings a compaction forward. That costs writes to disk, so it is no smaller.
	compactShare = 16
	// shedShare is reached only while the disk does not keep up. Gaps are better than a kill.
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
