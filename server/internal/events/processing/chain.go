package processing

import (
	"time"

	"banyan/internal/condition"
	"banyan/model"
)

// Chain is a list of processors in the order in which they are applied. Each sees the changes of
// those before it. It is safe for concurrent use.
type Chain []*Ready

// Place holds what conditions can use besides the event's own content.
type Place struct {
	Path string // the path of the event's context
	Node model.NodeID
	Now  model.Time
}

// Process applies the chain to an event, and reports whether to store it.
func (c Chain) Process(e *model.Event, at Place) bool {
	kept := model.KeptEvent{Event: *e, Origin: at.Node, Committed: at.Now}
	subject := &condition.Subject{KeptEvent: &kept, Path: at.Path}
	changed := false
	for _, r := range c {
		if !r.when.MayHold(kept.Severity) {
			continue
		}
		applies, began := false, time.Time{}
		if r.costly {
			began = time.Now()
		}
		if applies = r.when.Holds(subject); applies && !r.Drop {
			if !r.apply(subject, add) {
				r.Unread.Add(1)
			}
			subject = &condition.Subject{KeptEvent: &kept, Path: at.Path}
			changed = true
		}
		if r.costly {
			r.Tried.Add(1)
			r.Took.Add(int64(time.Since(began)))
		}
		if applies {
			r.Applied.Add(1)
			if r.Drop {
				return false
			}
		}
	}
	if changed {
		*e = kept.Event
	}
	return true
}
