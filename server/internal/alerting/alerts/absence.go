package alerts

import (
	"cmp"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/query/lineage"
)

// causeWaitTimeout is how long a series from absent() waits for the alert of the link or device
// whose outage caused it.
const causeWaitTimeout = time.Minute

// outageOf returns the mount point or device whose outage put a series into the result, as happens
// with absent(). outage is the root if there is none. explained is also true if a node did not
// answer but its link is not yet known to be down.
func (e *engine) outageOf(s *series.Sample) (outage model.Path, explained bool) {
	for _, lack := range s.Absences {
		if overlay, stale := e.Tree.Staleness(lack.Path); stale && overlay.Before == 0 {
			return overlay.Path, true
		}
		if device, down := e.downDevice(lack.Path); down {
			return device, true
		}
		explained = explained || lack.Kind == lineage.Unanswered
	}
	return model.Root, explained
}

// downDevice reports whether the device that contains path is down. It returns that device or, if
// the device is suspended, its ancestor that is down.
func (e *engine) downDevice(path model.Path) (model.Path, bool) {
	device, there := e.deviceOf(path)
	if !there || !slices.Contains(deviceDownStates, e.latest(device.Path, devices.VariableState).Value.Text()) {
		return model.Root, false
	}
	if !controller.Own(&device) { // its parent is a path of another tree
		return device.Path, true
	}
	return e.downAncestor(device.Path), true
}

var deviceDownStates = []string{devices.StateNoResponse, devices.StateFailed, devices.StateMisconfigured, devices.StateSuspended}

// deferUntilCause removes new series from a result if an outage explains them and the outage's own
// alert has not been raised yet. Otherwise they would be notified before their root cause.
func (e *engine) deferUntilCause(d *definition, p *poll, o *series.Outcome) {
	waiting := map[string]model.Time{}
	o.Samples = slices.DeleteFunc(o.Samples, func(s series.Sample) bool {
		outage, explained := e.outageOf(&s)
		if !explained || s.Verdict != lifecycle.Raise {
			return false
		}
		key := lifecycle.Digest(s.Name)
		if in := d.instances[key]; in != nil && in.activeOrPending() || e.hasCause(outage) {
			return false
		}

		since := cmp.Or(p.waiting[key], e.now)
		if !e.within(since, causeWaitTimeout) {
			return false
		}
		waiting[key] = since
		return true
	})

	p.waiting = waiting
	if len(waiting) > 0 {
		p.due = min(p.due, e.now+retrySoon)
	}
}

// updateOutageCause records the outage that explains an active alert on a query. The cause is kept
// after the outage ends, because a site reconnects before its devices are polled, and notifications
// wait a while for such an alert. The query is rerun often enough to clear the alert in that time.
func (e *engine) updateOutageCause(in *instance, p *poll, s *series.Sample) {
	switch outage, _ := e.outageOf(s); {
	case !outage.IsRoot():
		e.setCause(in, outage)
	case in.Record.Behind == in.path: // the alert was in the unknown state
		e.setCause(in, model.Root)
	}

	if !in.Record.Behind.IsRoot() && len(s.Absences) > 0 {
		p.due = min(p.due, e.now+retrySoon)
	}
}
