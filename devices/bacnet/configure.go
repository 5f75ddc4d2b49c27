package bacnet

import (
	"context"
	"errors"
	"slices"
	"strings"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// The functions of objects that concern the controller's configuration.
const (
	functionReadWeek   = "read_week"
	functionSetWeek    = "set_week"
	functionSetDefault = "set_default"
)

func isConfigFunction(function string) bool {
	return slices.Contains([]string{functionReadWeek, functionSetWeek, functionSetDefault}, function)
}

// configure runs one of the configuration functions.
func (d *device) configure(ctx context.Context, out publisher, path []string, function string, arguments []model.Argument) ([]model.Argument, error) {
	if function != functionReadWeek && !d.allowSchedules {
		return nil, errNoSchedules()
	}
	s, o, err := d.connectToObject(ctx, out, path)
	if err != nil {
		return nil, err
	}
	if function == functionReadWeek {
		return d.showSchedule(ctx, out, s, o)
	}

	if err := d.commanding.Take(ctx); err != nil {
		return nil, err
	}
	defer d.commanding.Free()
	if function == functionSetWeek {
		return nil, d.setWeek(ctx, out, s, o, arguments)
	}
	return nil, d.setDefault(ctx, out, s, o, arguments)
}

// connectToObject checks that the right device answers, and returns the object at a path, which it
// describes first if necessary.
func (d *device) connectToObject(ctx context.Context, out publisher, path []string) (s *session, o *object, err error) {
	if s, err = d.connect(ctx, out); err != nil {
		return nil, nil, err
	}
	if err := s.Ping(ctx); err != nil {
		return nil, nil, s.classify(err)
	}
	if err := d.ensureListed(ctx, out, s); err != nil {
		return nil, nil, s.classify(err)
	}

	id, named := wire.ObjectNamed(strings.Join(path, "/"))
	pending := false
	d.locked(func() {
		o = d.objects[id]
		pending = o != nil && o.isPending()
	})
	switch {
	case !named || o == nil:
		return nil, nil, model.Errorf(model.KindNotFound, "the device has no such object")
	case pending:
		err = d.describeNow(ctx, out, id)
	}
	return s, o, err
}

// fits reports whether a write needs no segmentation, which few controllers accept.
func (s *session) fits(ref client.Ref, value ...wire.Element) bool {
	const header = 4
	return header+len(wire.Encode(ref.With(wire.Group(3, value...))...)) <= s.APDU()
}

// writeProperty sends one WriteProperty, and does not repeat it if it gets no answer.
func (s *session) writeProperty(ctx context.Context, ref client.Ref, value ...wire.Element) error {
	return s.Once().Request(ctx, wire.WriteProperty, ref.With(wire.Group(3, value...))...).Err
}

// isRefusal reports whether a write has certainly not been done.
func isRefusal(err error) bool {
	refusal, refused := errors.AsType[wire.Refusal](err)
	return refused && (refusal.Type != wire.Abort || refusal == wire.ErrOverflow)
}

func errChangedMeanwhile(what string) error {
	return &model.Error{Kind: model.KindConflict, Detail: "nothing was written: " + what, Remedy: "check what it is now, and then repeat the change"}
}

func (s shape) configureFunctions() []model.Function {
	switch {
	case s.typ == wire.Schedule:
		return scheduleFunctions()
	case !s.commandable:
		return nil
	}

	t := objectTypes[s.typ]
	what := []model.Field{{Name: "value", Type: t.value, Unit: s.unit, Optional: t.hasStates(), Description: "The new default."}}
	if t.hasStates() {
		what = append(what, optional("text", model.TypeString, "Instead of value: the name of a state."))
	}
	return []model.Function{{
		Name: functionSetDefault, Right: model.RightConfigure,
		Description: "Changes the relinquish default: the value while no priority is in use. It needs the device's allow_schedules.",
		Parameters:  append(what, optional("expected", model.TypeString, "Writes only if this is still the default.")),
	}}
}

func scheduleFunctions() []model.Function {
	var days, changes []model.Field
	for _, name := range dayNames {
		const description = "The day's entries, like 06:00=21,18:00=default, or none."
		days = append(days, field(name, model.TypeString, description))
		changes = append(changes, optional(name, model.TypeString, description))
	}

	return []model.Function{
		{
			Name: functionReadWeek, Right: model.RightConfigure, Idempotent: true, Description: "Reads the weekly schedule and what it commands from the device.",
			Results: append(days,
				field("revision", model.TypeString, "Identifies these entries, for set_week."),
				field("type", model.TypeString, "The data type of the values, such as real or enumerated."),
				field("default", model.TypeString, "The value from midnight until a day's first entry; null releases the targets."),
				field("targets", model.TypeString, "The objects that it writes."),
				field("priority", model.TypeInt64, "The priority at which it writes them, or 0 if that is unknown."),
				field("unit", model.TypeString, "The unit of its first target."),
				field("states", model.TypeTable, "The value and the name of each state of that target."),
				field("refusal", model.TypeString, "Why set_week would be refused, if it would.")),
		},
		{
			Name: functionSetWeek, Right: model.RightConfigure,
			Description: "Replaces the given days of the weekly schedule. It needs the device's allow_schedules.",
			Parameters:  append(changes, optional("revision", model.TypeString, "From read_week: writes only if the week has not changed since.")),
		},
	}
}
