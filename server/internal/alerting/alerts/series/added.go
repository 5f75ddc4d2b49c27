package series

import (
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/query"
)

// findAdded notes the good inputs that an upgrade has added.
func (v *Observer) findAdded(o *Outcome, inputs []query.Input, selectors query.Selectors) {
	if v.Added == nil {
		return
	}

	o.added = Set{}
	addedAt := v.Added()
	for i := range inputs {
		in := &inputs[i]
		if in.Quality.Level != model.Good {
			continue
		}

		at := addedAt(in.Address)
		if selectors.FindByPlainPattern(in) {
			at = v.PatternsSince
		}
		if at.IsZero() {
			continue
		}
		o.added.Add(in.Labels)
		if at.After(o.addedAt) {
			o.addedAt = at
		}
	}
}

// InputsAdded returns when an upgrade added all the good inputs of a series. It returns zero if any
// of them is older, because users may then already rely on the alert.
func (o *Outcome) InputsAdded(seriesLabels map[string]string) time.Time {
	added := o.added.Agreeing(seriesLabels)
	if added == 0 || added < o.Good.Agreeing(seriesLabels) {
		return time.Time{}
	}
	return o.addedAt
}
