package processing

import (
	"slices"

	"banyan/internal/condition"
	"banyan/model"
)

// Trial is the result of a dry run of a processor on a stored event.
type Trial struct {
	Unread bool // the text failed to parse
	After  model.Event
	Found  []model.Argument
}

// Try applies the processor to a copy of a stored event. applies is false if the condition does not
// match. Extracted fields replace existing ones, because the processor may already have run on this
// event.
func (r *Ready) Try(s *condition.Subject) (t Trial, applies bool) {
	if !r.when.MayHold(s.Severity) || !r.when.Holds(s) {
		return t, false
	}
	kept := *s.KeptEvent
	names := map[string]bool{}
	t.Unread = !r.apply(&condition.Subject{KeptEvent: &kept, Path: s.Path}, func(e *model.Event, fields []model.Argument) {
		found := map[string]bool{}
		for _, f := range fields {
			found[f.Name], names[f.Name] = true, true
		}
		e.Fields = slices.DeleteFunc(slices.Clone(e.Fields), func(f model.Argument) bool { return found[f.Name] })
		add(e, fields)
	})
	t.After = kept.Event
	for _, f := range kept.Fields {
		if names[f.Name] {
			t.Found = append(t.Found, f)
		}
	}
	return t, true
}
