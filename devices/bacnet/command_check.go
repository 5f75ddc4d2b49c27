package bacnet

import (
	"cmp"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/internal/invalid"
	"banyan/model"
)

// checkCommand builds a command from its arguments, and checks it against the object and what the site
// allows.
func (d *device) checkCommand(path []string, arguments []model.Argument, release bool) (c *writeCommand, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	id, named := wire.ObjectNamed(strings.Join(path, "/"))
	switch o := d.objects[id]; {
	case !named || o == nil && d.listing != nil:
		return nil, model.Errorf(model.KindNotFound, "the device has no such object")
	case d.listing == nil || o.isPending() && !release:
		return nil, model.Errorf(model.KindUnavailable, "nothing was written: the object has not been read since the device was started")
	case !o.isReadable() && !release:
		return nil, model.Errorf(model.KindUnavailable, "nothing was written: the object cannot be read: %s", o.status())
	case objectTypes[id.Type()].role < settable:
		return nil, model.Errorf(model.KindUnsupported, "the object is read-only")
	case d.isDoor(id) && !d.allowDoors:
		return nil, notAllowed("commands to doors and their locks", "allow_doors")
	default:
		c = &writeCommand{object: o, desc: cmp.Or(o.desc, bareDescription(id)), value: wire.Null()}
	}

	if c.desc.commandable {
		if c.priority, err = d.priorityIn(arguments); err != nil {
			return nil, err
		}
	}
	if release {
		return c, nil
	}
	if c.until, err = endTimeIn(arguments); err != nil {
		return nil, err
	}
	c.value, err = c.desc.valueIn(arguments)
	return c, err
}

func notAllowed(what, setting string) *model.Error {
	return &model.Error{
		Kind: model.KindDenied, Detail: "the site does not allow " + what,
		Remedy: "an administrator at the device's own node can set " + setting + " on the device",
	}
}

func (d *device) priorityIn(arguments []model.Argument) (int, error) {
	given := devices.Argument(arguments, "priority")
	switch priority := given.Int64(); {
	case given.IsNone():
		return d.writePriority, nil
	case priority < 1 || priority > lowestPriority:
		return 0, invalid.Input("", "priority %d is outside of 1 to 16", priority)
	case priority == minimumOnOff:
		return 0, invalid.Input("", "priority 6 belongs to the device's minimum on and off times")
	case priority <= automaticLifeSafety && !d.allowLifeSafety:
		return 0, notAllowed("the life-safety priorities 1 and 2", "allow_life_safety")
	default:
		return int(priority), nil
	}
}

// endTimeIn returns the end time that the argument for or until gives, or zero if there is none.
func endTimeIn(arguments []model.Argument) (time.Time, error) {
	length := devices.Argument(arguments, "for")
	until := devices.Argument(arguments, "until")
	now := time.Now().Round(0) // the wall clock, as after a restart
	end := now.Add(length.Duration())
	switch {
	case length.IsNone() && until.IsNone():
		return time.Time{}, nil
	case length.IsNone():
		end = until.Time().Std()
	case !until.IsNone():
		return end, invalid.Input("", "give either for or until")
	}

	if !end.After(now) || end.Sub(now) > maxOverride {
		return end, invalid.Input("", "the end must be in the future and within 366 days; it is %s at the device's node", now.UTC().Format(time.RFC3339))
	}
	return end, nil
}

func (d *description) valueIn(arguments []model.Argument) (e wire.Element, err error) {
	value := devices.Argument(arguments, "value")
	text := devices.Argument(arguments, "text")
	if value.IsNone() == text.IsNone() {
		return e, invalid.Input("", "give either value or text")
	}
	if value.IsNone() {
		if value, err = d.stateNamed(text.Text()); err != nil {
			return e, err
		}
	}
	return d.elementOf(value)
}
