package bacnet

import (
	"context"
	"errors"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/invalid"
	"banyan/model"
)

// setDefault is the function set_default. The caller holds commanding.
func (d *device) setDefault(ctx context.Context, out publisher, s *session, o *object, arguments []model.Argument) error {
	c, err := d.defaultFor(ctx, out, o, arguments)
	if err != nil {
		return err
	}
	if violation := c.limitViolation(); violation != "" {
		if err := command.OutOfRange(ctx, d.strict, violation); err != nil {
			return err
		}
	}
	ref := client.Ref{Object: o.id, Property: wire.RelinquishDefault}
	if !s.fits(ref, c.value) {
		return invalid.Input("", "the text does not fit into the %d bytes of a request to this device", s.APDU())
	}

	look := func(ctx context.Context) command.Observation {
		now, _ := d.reread(ctx, out, s, o) // the reading is empty after an error
		return c.observeDefault(&now)
	}
	err = s.writeProperty(ctx, ref, c.value)
	if err != nil && !errors.Is(err, client.ErrSilent) {
		return writeError(err)
	}
	seen := look(ctx)
	if err != nil && seen.State != command.Shown {
		return writeError(err)
	}

	command.Replaced(ctx, "the default "+c.desc.format(c.before))
	command.Expect(ctx, command.Check{Seen: seen, Look: look, Settle: command.ScanTime})
	return nil
}

// defaultFor checks a new default against the object as it is now, and what the site allows.
func (d *device) defaultFor(ctx context.Context, out publisher, o *object, arguments []model.Argument) (*writeCommand, error) {
	var shown model.Value
	d.locked(func() { shown = o.defaultValue })
	if err := d.describeNow(ctx, out, o.id); err != nil {
		return nil, model.Errorf(model.KindUnavailable, "nothing was written: %v", err)
	}
	c, err := d.checkCommand([]string{o.id.String()}, arguments, false)
	if err != nil {
		return nil, err
	}
	d.locked(func() { c.before = o.defaultValue })

	unchanged := shown.IsNone() || shown.Equal(c.before)
	if expected := devices.Argument(arguments, "expected"); !expected.IsNone() {
		unchanged = expected.Text() == c.desc.format(c.before) || expected.Text() == c.before.String()
	}
	switch {
	case c.before.IsNone():
		return nil, model.Errorf(model.KindUnsupported, "nothing was written: the object's relinquish default cannot be read")
	case c.isPulse():
		return nil, invalid.Input("", "a pulse cannot be a default")
	case !unchanged:
		return nil, errChangedMeanwhile("the default has changed to " + c.desc.format(c.before) + " in the device since it was read")
	}
	return c, nil
}

func (c *writeCommand) observeDefault(now *reading) command.Observation {
	if now.defaultValue.IsNone() {
		return command.Observation{Reason: "the default could not be read after the write"}
	}

	wanted, _ := c.desc.valueOf(c.value)
	seen := command.Compare(wanted.Equal(now.defaultValue) || c.matches(now.defaultValue.String()), c.before, now.defaultValue)
	seen.Found = c.desc.format(now.defaultValue) + " as its default"
	if seen.State == command.Shown {
		seen.Reason = c.describeControl(now)
	}
	return seen
}
