package peering

import (
	"fmt"
	"time"
)

// maxSkew is the clock difference above which a link reports it. Clocks never determine order, so
// skew only affects displayed times.
const maxSkew = 30 * time.Second

// describeSkew describes the peer's clock skew, or returns "" if it is small. The text ignores small
// drifts, because every change to it is reported. The caller holds mu.
func (l *link) describeSkew() string {
	skew := l.status.Skew
	limit := maxSkew
	if l.reportedSkew != 0 {
		limit -= time.Second // hysteresis, so that a skew near the limit does not toggle the report
	}
	switch {
	case skew.Abs() < min(limit, l.hub.halfLife()):
		l.reportedSkew = 0
		return ""
	case (skew - l.reportedSkew).Abs() >= 5*time.Second:
		l.reportedSkew = skew
	}
	direction := "ahead of"
	if l.reportedSkew < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("the clock of %s is %s %s this one", l.cfg.Name, l.reportedSkew.Abs().Round(time.Second), direction)
}

// halfLife returns half the lifetime of this node's certificates. A peer with more skew than that
// may reject them.
func (h *Hub) halfLife() time.Duration {
	leaf := h.cfg.Certificate().Leaf
	// Certificates are backdated by half their lifetime, so a third of the validity is half the lifetime.
	return leaf.NotAfter.Sub(leaf.NotBefore) / 3
}
