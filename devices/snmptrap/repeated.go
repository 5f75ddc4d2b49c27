package snmptrap

import (
	"hash/maphash"
	"net/netip"
	"time"
)

const (
	remembered    = time.Minute // minimum time for detecting a duplicate, unless maxRemembered is exceeded
	maxRemembered = 500_000
)

// duplicateFilter detects informs that are resent because the response was lost or late. It compares
// the sender's address and the whole PDU, including the request ID and uptime, because some senders
// use the same ID for every inform. It keeps two generations of hashes, and drops the older one at
// each rotation.
type duplicateFilter struct {
	seed      maphash.Seed
	current   map[uint64]struct{}
	previous  map[uint64]struct{}
	rotatedAt time.Time
}

func newDuplicateFilter() duplicateFilter {
	return duplicateFilter{seed: maphash.MakeSeed(), current: map[uint64]struct{}{}}
}

// seen reports whether an inform is a duplicate, and remembers it.
func (r *duplicateFilter) seen(sender netip.Addr, pdu []byte, now time.Time) bool {
	if now.Sub(r.rotatedAt) > remembered || len(r.current) >= maxRemembered {
		r.previous = r.current
		r.current = map[uint64]struct{}{}
		r.rotatedAt = now
	}
	var h maphash.Hash
	h.SetSeed(r.seed)
	at := sender.As16()
	_, _ = h.Write(at[:])
	_, _ = h.Write(pdu)
	sum := h.Sum64()
	_, young := r.current[sum]
	_, old := r.previous[sum]
	r.current[sum] = struct{}{}
	return young || old
}

// forget clears the history, so that informs that could not be stored are accepted when they are
// resent.
func (r *duplicateFilter) forget() { r.previous, r.current = nil, map[uint64]struct{}{} }
