package mqtt

import (
	"time"

	"banyan/internal/backoff"
)

const (
	minRebirthPause = 5 * time.Second
	maxRebirthPause = time.Minute
	unreadablePause = 10 * time.Minute // delay after an unreadable birth message, since the next will be the same
	maxMissed       = 1000
)

// rebirth decides when an edge node is asked to repeat its births. A request is repeated with
// exponential backoff until a birth comes, since it may be lost and the node may then stay silent.
type rebirth struct {
	wanted   bool
	possible bool // messages can be sent

	next   time.Time       // no rebirth request is sent before this time
	sent   int             // requests since the last quiet period
	missed map[string]bool // devices and metrics that sent data without a birth message
}

// due reports whether a request is to be sent now, and counts it as sent.
func (r *rebirth) due(now time.Time) bool {
	if !r.wanted || !r.possible || now.Before(r.next) {
		return false
	}
	if now.Sub(r.next) > maxRebirthPause {
		r.sent = 0
	}
	r.sent++
	r.next = now.Add(backoff.Policy{First: minRebirthPause, Max: maxRebirthPause}.Exact(r.sent))
	return true
}

func (r *rebirth) postpone(now time.Time) { r.next = now.Add(unreadablePause) }

// miss requests a rebirth for an unknown metric or device. It does so once per name: if that birth
// does not declare it, later ones will not either.
func (r *rebirth) miss(name string) {
	if r.missed[name] || len(r.missed) >= maxMissed {
		return
	}
	if r.missed == nil {
		r.missed = map[string]bool{}
	}
	r.missed[name], r.wanted = true, true
}

// forget removes a device from the missed names, once its birth has arrived.
func (r *rebirth) forget(device string) { delete(r.missed, device) }
