package series

import (
	"time"

	"banyan/server/internal/timeseries/query"
)

// findAdded notes the inputs that an upgrade has added.
func (v *Observer) findAdded(o *Outcome, inputs []query.Input) {
	if v.Added == nil {
		return
	}

	o.added = Set{}
	addedAt := v.Added()
	for i := range inputs {
		at := addedAt(inputs[i].Address)
		if at.IsZero() {
			continue
		}
		o.added.Add(inputs[i].Labels)
		if at.After(o.addedAt) {
			o.addedAt = at
		}
	}
}

// InputsAdded returns when an upgrade added all the inputs of a series. It returns zero if any of them is
// older, because the alert may then be one that people rely on.
func (o *Outcome) InputsAdded(of map[string]string) time.Time {
	added := o.added.Agreeing(of)
	if added == 0 || added < o.Inputs.Agreeing(of) {
		return time.Time{}
	}
	return o.addedAt
}
