package search

import "time"

// Each tier reserves a part of a count's timeout. Fixed fractions would leave only a fifth of it to a
// node two links away, so for usual timeouts the reserved parts have a fixed length.
const (
	usualReserve = 600 * time.Millisecond
	usualTransit = 400 * time.Millisecond
)

// reserveOf returns the time reserved for counting local copies of unresponsive nodes' events, and
// for listing those nodes.
func reserveOf(timeout time.Duration, mounts int) time.Duration {
	if mounts == 0 {
		return timeout / 10
	}
	return min(max(usualReserve, timeout/10), timeout*3/10)
}

// peerTimeout returns how long a peer may count, so that its answer arrives in the time that is left.
func peerTimeout(left time.Duration) time.Duration {
	return left - min(max(usualTransit, left/20), left/5)
}
