package broker

import "banyan/internal/sys/memlimit"

const (
	// idleNodeBytes is about what a node with few devices needs, with the pages of its program.
	idleNodeBytes = 96 << 20
	// minMessageBytes holds one packet of the default max_packet.
	minMessageBytes = 9 << 20
)

// memoryForMessages returns sessions.Config.Memory, or nil without fit_memory. The limit can be
// turned off because it can end a session that would have fitted, as with swap.
func (o *options) memoryForMessages() func() int64 {
	if !o.fitMemory {
		return nil
	}
	return messageMemory
}

// messageMemory returns how many bytes of queued and retained messages the memory limit allows.
func messageMemory() int64 { return messageMemoryOf(memlimit.Size(), memlimit.SteadySpare()) }

// messageMemoryOf leaves memory for two more copies of the messages, since a start reads a journal
// of up to twice their size. With more messages, the node would be killed again at each start. The
// result is also capped at a share of limit, because spare lags behind a queue that grows fast.
func messageMemoryOf(limit, spare int64) int64 {
	return max(min((limit-idleNodeBytes)/3, spare/2), minMessageBytes)
}
