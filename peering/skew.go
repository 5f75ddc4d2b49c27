package peering

import (
	"fmt"
	"time"
)

// maxSkew is the clock difference above which a link reports it. Clocks never determine order, so
// skew only affects displayed times and, with older versions, certificate validity.
const maxSkew = 30 * time.Second

// wrongClock describes the peer's clock skew, or returns "" if it is small. The text ignores small
// drifts, because every change to it is reported. The caller holds mu.
func (l *link) wrongClock() string {
	skew := l.status.Skew
	limit := maxSkew
	if l.named != 0 {
		limit -= time.Second // hysteresis, so that a skew near the limit does not toggle the report
	}
	switch {
	case skew.Abs() < min(limit, l.hub.halfLife()):
		l.named = 0
		return ""
	case (skew - l.named).Abs() >= 5*time.Second:
		l.named = skew
	}
	direction := "ahead of"
	if l.named < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("the clock of %s is %s %s this one", l.cfg.Name, l.named.Abs().Round(time.Second), direction)
}

// halfLife returns half the lifetime of this node's certificates. A peer with more skew than that
// may reject them.
func (h *Hub) halfLife() time.Duration {
	leaf := h.cfg.Certificate().Leaf
	return leaf.NotAfter.Sub(leaf.NotBefore) / 3 // certificates are backdated by half their lifetime, so this third equals half the lifetime
}
