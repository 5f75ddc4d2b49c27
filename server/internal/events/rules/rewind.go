package rules

import (
	"slices"

	"banyan/model"
)

// Rewind moves the engine's time back to now, after the clock was set back. Otherwise no window
// would close until the clock caught up. Open incidents end, and the other groups start afresh.
func (e *Engine) Rewind(now model.Time) {
	e.now = now - model.Time(Slack)
	for _, r := range e.rules {
		for _, g := range slices.Clone(r.due) {
			if g.phase == found {
				e.expire(r, g)
			} else {
				r.drop(g)
			}
		}

		r.addBytes(-r.recent.bytesNow - r.recent.bytesBefore)
		r.recent = recent{}
		r.missed = Span{}
		r.changed = now
	}
}
