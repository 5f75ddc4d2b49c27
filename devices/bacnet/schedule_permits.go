package bacnet

import (
	"fmt"
	"slices"

	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// hazards says why a schedule may command a door, or affect life safety. A field is empty if the schedule
// cannot.
type hazards struct{ doors, lifeSafety string }

// hazardsOf returns the hazards of a schedule. It assumes the worst about what cannot be read.
func (d *device) hazardsOf(sch *schedule) (h hazards) {
	switch {
	case !sch.targetsKnown:
		const why = "whose targets cannot be read"
		return hazards{why, why}
	case len(sch.targets) == 0:
		return h
	case sch.priority == 0:
		h.lifeSafety = "whose priority cannot be read"
	case sch.priority <= automaticLifeSafety:
		h.lifeSafety = fmt.Sprintf("that writes at the life-safety priority %d", sch.priority)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	for _, t := range sch.targets {
		switch why := "that commands " + t.String(); {
		case !t.isPlain():
			why += ", which may act on doors or life safety"
			return hazards{why, why}
		case t.device != 0:
			h.doors = why + ", which may be a lock"
		case d.isDoor(t.object):
			h.doors = why + ", which is a door or a lock"
		}
	}
	return h
}

// isPlain reports whether writing a target acts on that object alone, and at the schedule's priority.
// A command or a channel, for example, passes values on at priorities of its own.
func (t target) isPlain() bool {
	objType := objectTypes[t.object.Type()]
	isValue := slices.Contains([]wire.Property{wire.PresentValue, wire.RelinquishDefault}, t.property)
	return objType != nil && objType.role >= settable && isValue
}

// checkSchedule says why a schedule may not be changed, or returns nil.
func (d *device) checkSchedule(sch *schedule) *model.Error {
	switch h := d.hazardsOf(sch); {
	case !d.allowSchedules:
		return errNoSchedules()
	case h.doors != "" && !d.allowDoors:
		return notAllowed("changes to a schedule "+h.doors, "allow_doors")
	case h.lifeSafety != "" && !d.allowLifeSafety:
		return notAllowed("changes to a schedule "+h.lifeSafety, "allow_life_safety")
	case scheduleTypes[sch.tag] == "":
		return &model.Error{
			Kind: model.KindUnsupported, Detail: "the schedule's data type is unknown, mixed, or neither a number nor a state",
			Remedy: "change it with the controller's own tool",
		}
	}
	return nil
}

func errNoSchedules() *model.Error {
	return notAllowed("changes to schedules and relinquish defaults", "allow_schedules")
}
