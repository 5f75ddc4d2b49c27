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

// causeWithin is how long the result of absent() waits for the alert of the link or device that is down.
const causeWithin = time.Minute

// outageOf returns the mount point or the device whose outage is why a series is in the result, as
// with absent(). It is the root if there is none, or if a link is not yet known to be down.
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

// downDevice returns the device that a context is part of if it is down, or the parent that is.
func (e *engine) downDevice(path model.Path) (model.Path, bool) {
	device, there := e.deviceOf(path)
	if !there || !slices.Contains(downStates, e.latest(device.Path, devices.VariableState).Value.Text()) {
		return model.Root, false
	}
	if !controller.Own(&device) { // its parent is a path of another tree
		return device.Path, true
	}
	return e.downAncestor(device.Path), true
}

var downStates = []string{devices.StateNoResponse, devices.StateFailed, devices.StateMisconfigured, devices.StateSuspended}

// deferUntilCause takes the new series out of a result that are in it because of an outage whose own
// alert is yet to come. Otherwise they would be announced first.
func (e *engine) deferUntilCause(d *definition, p *poll, o *series.Outcome) {
	waiting := map[string]model.Time{}
	o.Samples = slices.DeleteFunc(o.Samples, func(s series.Sample) bool {
		outage, explained := e.outageOf(&s)
		if !explained || s.Verdict != lifecycle.Raise {
			return false
		}
		key := lifecycle.Digest(s.Name)
		if in := d.instances[key]; in != nil && in.followed() || e.hasCause(outage) {
			return false
		}

		since := cmp.Or(p.waiting[key], e.now)
		if !e.within(since, causeWithin) {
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

// followOutage keeps an active alert behind the outage that explains it. It stays there when that
// ends: a site is back before its devices are polled, and notifications wait a while for such an
// alert. The query then runs often enough to clear it in that time.
func (e *engine) followOutage(in *instance, p *poll, s *series.Sample) {
	switch outage, _ := e.outageOf(s); {
	case !outage.IsRoot():
		e.setBehind(in, outage)
	case in.Record.Behind == in.path: // it was unknown
		e.setBehind(in, model.Root)
	}

	if !in.Record.Behind.IsRoot() && len(s.Absences) > 0 {
		p.due = min(p.due, e.now+retrySoon)
	}
}
