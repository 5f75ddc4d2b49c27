package reports

import (
	"context"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// StateOf returns how a sample of a device's state counts for availability.
func StateOf(sample model.Sample) tally.State {
	if sample.Quality.Level != model.Good {
		return tally.Unknown
	}
	return deviceStates[sample.Value.Text()]
}

// Timeline returns the states of a device during a period, as an availability report counts them for
// a user. The device counts as absent for the time whose history was deleted.
func (s *Service) Timeline(ctx context.Context, who access.Principal, device *tree.Context, period tally.Period) (tally.Timeline, error) {
	at := device.Schema.VariableIndex(devices.VariableState)
	if at < 0 {
		return nil, model.Errorf(model.KindInvalid, "%s has no state", device.Path)
	}
	states := &series{subject: &subject{Context: *device, owner: s.cfg.History.Owner(device)}, Variable: &device.Schema.Variables[at]}

	var timeline tally.Timeline
	trace := func(span tally.Period, state tally.State) {
		if keptFrom := time.UnixMilli(states.keptFrom); state == tally.Unknown && span.From.Before(keptFrom) {
			timeline = timeline.Add(span.From, tally.Absent)
			if !span.Until.After(keptFrom) {
				return
			}
			span.From = keptFrom
		}
		timeline = timeline.Add(span.From, state)
	}

	r := &run{spec: &spec{period: period}, cfg: &s.cfg, who: who, missing: map[string]*apiv1.MissingNode{}}
	err := r.observe(ctx, &observer{Uptime: tally.Uptime{Period: period, Trace: trace}, series: states})
	return timeline, err
}
