package pki

import (
	"sync"
	"time"
)

// The rate limit on logging refusals of unknown clients.
const (
	notesRate  = 5 // per second
	notesBurst = 100
)

// Notes rate-limits log lines about refused unknown clients, across all connections that share it.
// Such connections cost an attacker nothing, and logging each could fill the disk. The next line
// logged reports how many were suppressed.
type Notes struct {
	mu         sync.Mutex // guards the fields below
	level      float64    // level of the leaky bucket
	at         time.Time
	suppressed int
}

// take reports whether a line may be logged, and how many were suppressed since the last one.
func (n *Notes) take(now time.Time) (suppressed int, write bool) {
	if n == nil {
		return 0, true
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.level = max(0, n.level-notesRate*now.Sub(n.at).Seconds())
	n.at = now
	if n.level+1 > notesBurst {
		n.suppressed++
		return 0, false
	}
	n.level++
	suppressed, n.suppressed = n.suppressed, 0
	return suppressed, true
}
