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

// repeated detects informs that are resent because the response was lost or late. It compares the
// sender's address and the whole PDU, including the request ID and uptime, because some senders use
// the same ID for every inform.
type repeated struct {
	seed   maphash.Seed
	young  map[uint64]struct{}
	old    map[uint64]struct{}
	turned time.Time
}

func newRepeated() repeated { return repeated{seed: maphash.MakeSeed(), young: map[uint64]struct{}{}} }

// seen reports whether an inform is a duplicate, and remembers it.
func (r *repeated) seen(sender netip.Addr, pdu []byte, now time.Time) bool {
	if now.Sub(r.turned) > remembered || len(r.young) >= maxRemembered {
		r.old = r.young
		r.young = map[uint64]struct{}{}
		r.turned = now
	}
	var h maphash.Hash
	h.SetSeed(r.seed)
	at := sender.As16()
	_, _ = h.Write(at[:])
	_, _ = h.Write(pdu)
	sum := h.Sum64()
	_, young := r.young[sum]
	_, old := r.old[sum]
	r.young[sum] = struct{}{}
	return young || old
}

// forget clears the history, so that informs that could not be stored are accepted when they are
// resent.
func (r *repeated) forget() { r.old, r.young = nil, map[uint64]struct{}{} }
