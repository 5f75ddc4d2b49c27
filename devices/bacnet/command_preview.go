package bacnet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/model"
)

// previewFunction declares the function preview, which takes those parameters of write that apply to
// the object.
func (s shape) previewFunction() model.Function {
	parameters := slices.DeleteFunc(s.functions()[0].Parameters, func(p model.Field) bool {
		return !s.commandable && p.Name != "value" && p.Name != "text"
	})
	if s.commandable {
		parameters[0].Optional = true
		parameters = append(parameters, optional("release", model.TypeBool, "Instead of a value: previews a release."))
	}

	return model.Function{
		Name: "preview", Right: model.RightOperate, Idempotent: true, Parameters: parameters,
		Description: "Says what a command would replace, what would return and what it would warn of. It writes nothing.",
		Results: []model.Field{
			field("replaces", model.TypeString, "What the priority holds, and who wrote it; empty if it is free."),
			field("foreign", model.TypeBool, "Whether that is a value which this node is not known to have written."),
			field("restores", model.TypeString, "What would happen at the end time."),
			field("warnings", model.TypeString, "The warnings, one on each line."),
		},
	}
}

// preview runs all the steps of a command that come before its write.
func (d *device) preview(ctx context.Context, out publisher, path []string, arguments []model.Argument) ([]model.Argument, error) {
	tracker := &command.Tracker{} // not the caller's tracker, since a preview is not a command
	ctx = command.With(ctx, tracker)
	c, err := d.buildCommand(ctx, out, path, arguments, devices.Argument(arguments, "release").Bool())
	if err != nil {
		return nil, err
	}
	if _, err := d.prepare(ctx, out, c); err != nil {
		return nil, err
	}

	if c.obstacle != "" {
		command.Warn(ctx, c.obstacle)
	}
	return []model.Argument{
		{Name: "replaces", Value: model.String(c.replaces())}, {Name: "foreign", Value: model.Bool(c.replaced != "" && !c.own)},
		{Name: "restores", Value: model.String(c.restores())},
		{Name: "warnings", Value: model.String(strings.Join(tracker.Report().Warnings, "\n"))},
	}, nil
}

// obstacleIn says what in a reading would keep the write from taking effect, or is empty.
func (c *writeCommand) obstacleIn(before *reading) string {
	switch {
	case c.isHidden(before):
		return c.describeControl(before) + ", and will hide this value"
	case before.allFlags()&wire.FlagOutOfService != 0:
		return "the object is out of service"
	case before.flags&wire.FlagOverridden != 0:
		return "the object is overridden at the device, as by a hand switch"
	}
	return ""
}

// replaces says what a command overwrites, or is empty.
func (c *writeCommand) replaces() string {
	author := "another workstation or program"
	switch {
	case c.replaced == "":
		return ""
	case c.own:
		author = "Banyan"
	}
	return fmt.Sprintf("%s at priority %d, from %s", c.desc.formatSlot(c.replaced), c.priority, author)
}

// caution warns of a risky command, or refuses it for a strict device.
func (d *device) caution(ctx context.Context, c *writeCommand) error {
	if c.dropsPredecessor() {
		earlier := c.desc.formatSlot(c.predecessor.Replaced)
		command.Warn(ctx, fmt.Sprintf("%s, which the timed override had replaced at priority %d, does not return", earlier, c.priority))
	}
	if violation := c.limitViolation(); violation != "" {
		if err := command.OutOfRange(ctx, d.strict, violation); err != nil {
			return err
		}
	}

	text := fmt.Sprintf("priority %d ranks above the device's minimum on and off times, and is meant to protect equipment", c.priority)
	switch isFree := c.slotKnown && c.replaced == ""; {
	case !c.isProtective(), c.releases() && (c.own || isFree):
		return nil
	case c.releases():
		text = fmt.Sprintf("priority %d is meant to protect equipment, and its value is not known to be from Banyan", c.priority)
	}
	return command.Caution(ctx, d.strict, text)
}

// dropsPredecessor reports whether a command ends a timed override without putting back the value that
// the override had replaced.
func (c *writeCommand) dropsPredecessor() bool {
	waits := c.endsOverride && c.predecessor.Replaced != ""
	return waits && c.until.IsZero() && c.written() != c.predecessor.Replaced
}

// isProtective is true for the priorities 3 to 5.
func (c *writeCommand) isProtective() bool {
	return c.priority > automaticLifeSafety && c.priority < minimumOnOff
}

// limitViolation says which of the object's limits the value is beyond, or is empty.
func (c *writeCommand) limitViolation() string {
	n, isNumber := numberOf(c.value)
	lowest, highest := c.desc.lowest, c.desc.highest
	switch {
	case !isNumber:
	case !lowest.IsNone() && n < lowest.Float64():
		return fmt.Sprintf("%s is below the object's minimum of %s", c.written(), lowest)
	case !highest.IsNone() && n > highest.Float64():
		return fmt.Sprintf("%s is above the object's maximum of %s", c.written(), highest)
	}
	return ""
}
