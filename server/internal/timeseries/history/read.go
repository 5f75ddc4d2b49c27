package history

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/history/archive"
)

// maxRead bounds the samples that Read holds in memory.
const maxRead = 5_000_000

// Past is the history of one variable. Its first point or bucket may be the last one before the
// range, which tells what held when the range began.
type Past struct {
	Type    model.Type
	Unit    string
	Points  []archive.Point  // if no step was asked for
	Buckets []archive.Bucket // otherwise; only periods that have points
	Step    time.Duration    // of the buckets: whole hours from an hour on, or where samples were deleted
	// Missing names the owner if it did not answer. There may still be points, from a copy.
	Missing *apiv1.MissingNode
	// Warnings say what else is lacking, such as samples that have expired.
	Warnings []string
}

// Read returns the history of an own or mounted variable from one time until just before another, as
// far as a principal may see it. A step other than 0 asks for rollups.
func (h *History) Read(ctx context.Context, who access.Principal, at model.Address, from, until time.Time, step time.Duration) (*Past, error) {
	c, v, err := h.readableVariable(ctx, who, "history", at.String())
	if err != nil {
		return nil, err
	}
	if step != 0 && !archive.Numeric(v.Type) {
		return nil, model.Errorf(model.KindInvalid, "values of type %s have no rollups", v.Type)
	}
	past := &Past{Type: v.Type, Unit: v.Unit}
	q := &Request{Addresses: []model.Address{at}, Until: until.UnixMilli(), Step: step.Milliseconds(), Limit: MaxSamples}
	for next := max(1, from.UnixMilli()); next != 0; {
		q.From = []int64{next}
		series, err := h.Fetch(ctx, who, q)
		if err != nil {
			return nil, err
		}
		s := &series[0]
		switch {
		case s.err != nil:
			return nil, s.err
		case s.Failure == NotFound:
			return nil, access.NotFound("history", at)
		case s.Failure != "":
			past.Missing = Missing(h.Owner(&c), c.Path, s.Failure)
			if !s.Copied {
				past.Points = nil
			}
		}
		if past.Warnings == nil {
			past.Warnings = s.warnings(q)
		}
		for _, p := range s.Points {
			// Each page begins with the sample before it.
			if n := len(past.Points); n == 0 || p.Time > past.Points[n-1].Time {
				past.Points = append(past.Points, p)
			}
		}
		if len(past.Points) > maxRead {
			return nil, model.Errorf(model.KindExhausted, "%s has more than %d samples in that time: use a step or a shorter range", at, maxRead)
		}
		past.Buckets = s.Buckets
		past.Step = time.Duration(s.Step) * time.Millisecond
		next = s.Next
	}
	return past, nil
}
