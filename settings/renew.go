package settings

import (
	"maps"

	"banyan/model"
)

// Renew makes a batch expect the revisions of a later state, and reports whether that is worth
// another attempt. A revision also changes when a driver finds variables, which is no conflict.
// Nothing is renewed if somebody has changed a context that the batch changes.
func (b *Batch) Renew(later *State) bool {
	moved := false
	for _, e := range b.Edits {
		if e.compared == nil {
			continue
		}
		now := later.Contexts[e.Path]
		if now == nil || now.Revision != e.Expected && !e.stillApplies(now) {
			return false
		}
		moved = moved || now.Revision != e.Expected
	}
	for _, e := range b.Edits {
		if e.compared != nil {
			e.Expected = later.Contexts[e.Path].Revision
		}
	}
	return moved
}

// stillApplies reports whether a context has the settings that the edit was planned for.
func (e *Edit) stillApplies(now *Context) bool {
	then := e.compared
	for _, name := range e.Secrets {
		for _, c := range []*Context{then, now} {
			if set, known := c.secretSet(name); set || !known { // it may have been replaced, which does not show
				return false
			}
		}
	}
	if then.Owner == "" && !maps.Equal(then.Secrets, now.Secrets) {
		return false
	}
	sameContext := then.Kind.Name == now.Kind.Name && then.Owner == now.Owner && then.Label == now.Label
	return sameContext && maps.Equal(then.Tags, now.Tags) && maps.EqualFunc(then.Values, now.Values, model.Value.Equal)
}
