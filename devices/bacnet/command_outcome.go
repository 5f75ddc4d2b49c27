package bacnet

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
)

// expect tells the command's tracker what the read after the write has shown, and how to check again.
func (d *device) expect(ctx context.Context, out publisher, c *writeCommand, after *reading) {
	seen := c.observe(after)
	switch {
	case c.isPulse() && seen.State != command.Blocked:
		command.Unverifiable(ctx, "the device ends this command by itself")
		return
	case c.releases() && !slices.Contains(c.desc.reads, wire.PriorityArray):
		command.Unverifiable(ctx, "the priority array has not been read")
		return
	case seen.State == command.Shown && c.needsFeedback():
		seen = command.Observation{Found: seen.Found, Reason: "its feedback has not been read yet"}
	}

	look := func(ctx context.Context) command.Observation { return d.recheck(ctx, out, c) }
	command.Expect(ctx, command.Check{Seen: seen, Look: look, Settle: command.ScanTime})
}

// recheck reads the object again, and says whether it shows the effect of a command.
func (d *device) recheck(ctx context.Context, out publisher, c *writeCommand) command.Observation {
	s := d.currentSession()
	if s == nil {
		return command.Observation{Reason: "the device has stopped answering"}
	}

	now, _ := d.reread(ctx, out, s, c.object) // the reading is empty after an error
	d.rememberSet(ctx, s, c, &now)
	seen := c.observe(&now)
	if seen.State == command.Shown && c.needsFeedback() {
		return s.observeFeedback(ctx, c)
	}
	return seen
}

// observe says whether a reading from after a command shows its effect.
func (c *writeCommand) observe(r *reading) command.Observation {
	found := ""
	if r.hasValue() {
		found = c.desc.format(r.value)
	}
	because := func(state command.State, reason string) command.Observation {
		return command.Observation{State: state, Found: found, Reason: reason}
	}

	switch isOutput := c.desc.role == output; {
	case c.releases() && r.slots == nil:
		return because(command.Unseen, c.describeControl(r))
	case c.releases() && r.slots[c.priority] != "":
		return because(command.Differs, fmt.Sprintf("priority %d still has a value", c.priority))
	case c.releases():
		return because(command.Shown, c.describeControl(r))

	case !r.hasValue(), isOutput && r.healthProblem != problem{}:
		return because(command.Unseen, "the object could not be read after the write")
	case isOutput && r.allFlags()&wire.FlagOutOfService != 0:
		return because(command.Blocked, "the object is out of service, so its output does not follow")
	case isOutput && r.flags&wire.FlagOverridden != 0:
		return because(command.Blocked, "the output is overridden at the device, as by a hand switch")
	case isOutput && r.allFlags()&wire.FlagFault != 0:
		return because(command.Differs, "the device reports a fault of the output")
	}
	return because(c.compare(r))
}

// compare checks the value and the priority array of a reading against the command.
func (c *writeCommand) compare(r *reading) (state command.State, reason string) {
	switch shown := c.matches(r.slotAt(0)); {
	case shown && r.slots != nil && !c.matches(r.slotAt(c.priority)):
		return command.Differs, fmt.Sprintf("priority %d has not taken the value: %s", c.priority, c.describeControl(r))
	case shown && c.isHidden(r):
		return command.Shown, c.describeControl(r)
	case shown && r.allFlags()&wire.FlagOutOfService != 0:
		return command.Shown, "the object is out of service"
	case shown:
		return command.Shown, ""

	case c.isHidden(r) && r.slots.inControl() == minimumOnOff:
		return command.Differs, "its minimum on or off time is running, and the value takes effect after that"
	case c.isHidden(r):
		return command.Blocked, "the value is hidden: " + c.describeControl(r)
	case r.flags&wire.FlagOverridden != 0:
		return command.Differs, "the object is overridden at the device"
	}
	return command.Differs, command.Compare(false, c.before, r.value).Reason
}

func (c *writeCommand) needsFeedback() bool { return c.desc.hasFeedback && !c.releases() }

func (s *session) observeFeedback(ctx context.Context, c *writeCommand) command.Observation {
	e := s.Get(ctx, client.Ref{Object: c.object.id, Property: wire.FeedbackValue}).Value.At(0)
	switch value, _ := c.desc.valueOf(e); {
	case value.IsNone():
		return command.Observation{Reason: "its feedback could not be read"}
	case c.matches(c.desc.slotText(e)):
		return command.Observation{State: command.Shown, Found: c.desc.format(value)}
	default:
		return command.Observation{
			State: command.Differs, Found: c.desc.format(value),
			Reason: "the output has switched but its feedback has not, so the equipment is slow or has failed",
		}
	}
}

// written returns the slotText of the value, which is rounded to what its type can hold.
func (c *writeCommand) written() string { return c.desc.slotText(c.value) }

// matches reports whether a slotText is the command's value, within the object's resolution.
func (c *writeCommand) matches(text string) bool {
	const almost = 0.999 // a whole step counts as a difference, despite floating-point rounding
	wanted, isNumber := numberOf(c.value)
	found, err := strconv.ParseFloat(text, 64)
	near := isNumber && err == nil && math.Abs(found-wanted) < almost*c.desc.resolution
	return near || text == c.written()
}

// stored returns the value as the device has stored it, which may be limited or rounded, and whether
// the reading shows that the device has taken the write.
func (c *writeCommand) stored(after *reading) (text string, taken bool) {
	text = after.slotAt(c.priority)
	changed := c.slotKnown && text != c.replaced
	if c.priority == 0 {
		changed = !after.value.Equal(c.before)
	}
	limited := changed && !c.desc.hasStates()
	return text, text != "" && (limited || c.matches(text))
}

func (c *writeCommand) isPulse() bool { return isPulse(c.desc.typ, c.value) }

// isPulse reports whether a value is an action that does not stay in its slot: a door's pulse, or a
// light's blink warning.
func isPulse(typ wire.Type, value wire.Element) bool {
	const unlock = 1
	n, _ := numberOf(value)
	unlocksBriefly := typ == wire.AccessDoor && n > unlock
	blinks := typ == wire.LightingOutput && n < 0
	return unlocksBriefly || blinks
}

func (r *reading) hasValue() bool { return !r.value.IsNone() && r.valueProblem == problem{} }

// hasSlot reports whether the reading has the value that slotAt returns for a priority.
func (r *reading) hasSlot(priority int) bool {
	if priority == 0 {
		return r.hasValue()
	}
	return r.slots != nil
}

// slotAt returns the slotText of a priority, or of the present value for priority 0.
func (r *reading) slotAt(priority int) string {
	switch {
	case !r.hasSlot(priority):
		return ""
	case priority != 0:
		return r.slots[priority]
	case r.value.String() == "":
		return `""`
	}
	return r.value.String()
}
