package broker

import "banyan/internal/memlimit"

const (
	// idleNodeBytes is about what a node with few devices needs, with the pages of its program.
	idleNodeBytes = 96 << 20
	// minMessageBytes holds one packet of the default max_packet.
	minMessageBytes = 9 << 20
)

// messageMemory returns how many bytes of queued and retained messages the memory limit allows.
func messageMemory() int64 { return messageMemoryOf(memlimit.Size(), memlimit.SteadySpare()) }

// messageMemoryOf leaves memory for two more copies of the messages, since a start reads a journal
// of up to twice their size. With more, the node would be killed again at each start. spare lags
// behind a queue that grows fast, which is what the share of the limit is for.
func messageMemoryOf(limit, spare int64) int64 {
	return max(min((limit-idleNodeBytes)/3, spare/2), minMessageBytes)
}
