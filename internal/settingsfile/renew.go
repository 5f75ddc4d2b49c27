package settingsfile

import (
	"maps"

	"banyan/model"
)

// Renew updates the batch's expected revisions from a later state, and reports whether to retry
// it. A revision also changes when a driver discovers variables, which is not a conflict. Nothing
// is updated if someone has edited one of the batch's contexts.
func (b *Batch) Renew(later *State) bool {
	changed := false
	for _, e := range b.Edits {
		if e.compared == nil {
			continue
		}
		now := later.Contexts[e.Path]
		if now == nil || now.Revision != e.Expected && !e.stillApplies(now) {
			return false
		}
		changed = changed || now.Revision != e.Expected
	}
	for _, e := range b.Edits {
		if e.compared != nil {
			e.Expected = later.Contexts[e.Path].Revision
		}
	}
	return changed
}

// stillApplies reports whether a context has the settings that the edit was planned for.
func (e *Edit) stillApplies(now *Context) bool {
	then := e.compared
	for _, name := range e.Secrets {
		for _, c := range []*Context{then, now} {
			if set, known := c.secretSet(name); set || !known { // it may have been replaced, which cannot be detected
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
