package bacnet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/invalid"
	"banyan/model"
)

// writeOverhead is the size of a WriteProperty without its value.
const writeOverhead = 20

// writeCommand is a command to an object: a write or a release.
type writeCommand struct {
	object   *object
	desc     *description
	value    wire.Element // null releases
	priority int          // 0 for an object that is not commandable
	until    time.Time

	mustTakeEffect bool

	// The remaining fields are set by prepare.
	before       model.Value // the present value
	replaced     string      // what the command's slot in the priority array held
	slotKnown    bool        // the slot could be read
	own          bool        // the node itself had written the replaced value
	endsOverride bool        // the replaced value is a timed override
	obstacle     string      // why the write would not take effect, or empty
	predecessor  predecessor
}

// WriteChild sets an object's value or text. Its caller gets no results, so it writes nothing that a
// higher priority would hide.
func (d *device) WriteChild(ctx context.Context, path []string, variable string, value model.Value, publish devices.Publisher) error {
	c, err := d.buildCommand(ctx, publisher{publish, scopeCall}, path, []model.Argument{{Name: variable, Value: value}}, false)
	if err != nil {
		return err
	}

	c.mustTakeEffect = true
	after, err := d.execute(ctx, publisher{publish, scopeCall}, c)
	// An output that follows holds its new value at priority 6, for its minimum on or off time.
	followed := after.slots.inControl() == minimumOnOff && c.matches(after.slotAt(0))
	if err == nil && c.isHidden(&after) && !followed {
		return model.Errorf(model.KindUnknownFate, "%s", c.note(&after))
	}
	return err
}

// CallChild runs the functions of objects.
func (d *device) CallChild(ctx context.Context, path []string, function string, arguments []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	if isConfigFunction(function) {
		return d.configure(ctx, publisher{publish, scopeCall}, path, function, arguments)
	}
	if function == "preview" {
		return d.preview(ctx, publisher{publish, scopeCall}, path, arguments)
	}
	c, err := d.buildCommand(ctx, publisher{publish, scopeCall}, path, arguments, function == "release")
	if err != nil {
		return nil, err
	}
	if c.priority == 0 {
		return nil, model.Errorf(model.KindUnsupported, "the object has no priorities")
	}

	after, err := d.execute(ctx, publisher{publish, scopeCall}, c)
	if err != nil {
		return nil, err
	}
	value := ""
	if after.hasValue() {
		value = c.desc.format(after.value)
	}

	results := []model.Argument{
		{Name: "value", Value: model.String(value)}, {Name: "priority", Value: model.Int64(int64(after.slots.inControl()))},
		{Name: "note", Value: model.String(c.note(&after))},
	}
	if !c.releases() {
		results = append(results, model.Argument{Name: "hidden", Value: model.Bool(c.isHidden(&after))})
		results = append(results, model.Argument{Name: "doubtful", Value: model.Bool(c.noEffectReason(&after) != "")})
	}
	return results, nil
}

// execute sends a command. It returns the object's state afterwards, which is empty if it could not
// be read.
func (d *device) execute(ctx context.Context, out publisher, c *writeCommand) (after reading, err error) {
	if err := d.commanding.Take(ctx); err != nil {
		return after, err
	}
	defer d.commanding.Free()

	s, err := d.prepare(ctx, out, c)
	if err != nil {
		return after, err
	}
	timed := override{Object: c.object.id, Priority: c.priority, Until: c.until, Sent: digest(c.written()), predecessor: c.predecessor, began: time.Now()}
	if err := d.storeOverride(ctx, out, timed); err != nil {
		return after, err
	}

	if err := s.deliver(ctx, c); err != nil {
		if model.KindOf(err) != model.KindUnknownFate {
			d.withdrawOverride(ctx, out, timed)
		}
		return after, err
	}

	after, _ = d.reread(ctx, out, s, c.object) // the write is done in any case
	if c.releases() && after.slotAt(c.priority) != "" {
		return after, errNotReleased()
	}
	d.updateSetAfter(c)
	d.rememberSet(ctx, s, c, &after)
	if err := d.replaceOverrides(ctx, out, s, c, timed, &after); err != nil {
		return after, err
	}

	command.Replaced(ctx, c.replaces())
	command.Restores(ctx, c.restores())
	d.expect(ctx, out, c, &after)
	return after, nil
}

func errNotReleased() error {
	return model.Errorf(model.KindUnknownFate, "the device has confirmed the release, but still shows a value at that priority")
}

// prepare checks that the right device is there, and would take the command.
func (d *device) prepare(ctx context.Context, out publisher, c *writeCommand) (*session, error) {
	s, err := d.connect(ctx, out)
	if err == nil {
		err = s.classify(s.Ping(ctx))
	}
	var before reading
	if err == nil && !c.releases() && c.priority != 0 {
		before, err = d.reread(ctx, out, s, c.object)
	}

	switch {
	case err != nil:
		return nil, model.Errorf(model.KindUnavailable, "nothing was written: %v", err)
	case len(c.value.Data)+writeOverhead > s.APDU():
		return nil, invalid.Input("", "the text is too long: the device takes %d bytes", s.APDU()-writeOverhead-1)
	case c.mustTakeEffect && c.isHidden(&before):
		return nil, &model.Error{
			Kind: model.KindConflict, Detail: fmt.Sprintf("nothing was written: %s, and would hide priority %d", c.describeControl(&before), c.priority),
			Remedy: "release that priority, or call write to store the value below it",
		}
	case before.slots != nil:
		c.replaced, c.slotKnown = before.slots[c.priority], true
	case c.releases() && (c.isProtective() || slices.Contains(c.desc.reads, wire.PriorityArray)):
		c.replaced, err = s.readSlot(ctx, c.object.id, c.priority)
		c.slotKnown = err == nil // it is tried in any case
	}

	c.obstacle = c.obstacleIn(&before)
	d.locked(func() {
		c.before = c.object.value
		d.findPredecessor(c)
	})
	return s, d.caution(ctx, c)
}

// reread reads one object and publishes it.
func (d *device) reread(ctx context.Context, out publisher, s *session, o *object) (now reading, err error) {
	r := objectRead{object: o}
	d.locked(func() {
		if o.isReadable() {
			r.list = o.desc.reads
		}
		o.verified = time.Time{}
	})

	if err = d.refresh(ctx, out, s, []objectRead{r}); err == nil {
		d.locked(func() { now = o.reading })
	}
	return now, err
}

func (c *writeCommand) releases() bool { return c.value.Is(wire.TagNull) }

func (c *writeCommand) isHidden(r *reading) bool {
	return r.slots.inControl() > 0 && r.slots.inControl() < c.priority
}

// describeControl says which priority controls an object's value.
func (c *writeCommand) describeControl(r *reading) string {
	priority := r.slots.inControl()
	switch {
	case priority < 0:
		return "the priority array could not be read"
	case priority == 0:
		return "the default is in control"
	}

	name := wire.Priorities[uint64(priority)]
	if name != "" {
		name = " (" + name + ")"
	}
	return fmt.Sprintf("priority %d%s holds the value at %s", priority, name, c.desc.formatSlot(r.slots[priority]))
}

// note returns the sentence that tells the caller what the command has done.
func (c *writeCommand) note(after *reading) string {
	if c.releases() {
		return fmt.Sprintf("priority %d is released; %s", c.priority, c.describeControl(after))
	}

	note := fmt.Sprintf("written at priority %d", c.priority)
	if !c.until.IsZero() {
		note += " until " + c.until.UTC().Format(time.RFC3339)
	}
	if c.replaced != "" {
		note += " in place of " + c.desc.formatSlot(c.replaced)
	}
	if reason := c.noEffectReason(after); reason != "" {
		note += ", but " + reason
	}
	return note
}

// noEffectReason says why a write may have no effect, or is empty.
func (c *writeCommand) noEffectReason(after *reading) string {
	switch {
	case c.isHidden(after):
		return "hidden: " + c.describeControl(after)
	case after.slots.inControl() != c.priority:
		return c.describeControl(after)
	case after.allFlags()&wire.FlagOutOfService != 0:
		return "the object is out of service, so its output does not follow"
	case after.flags&wire.FlagOverridden != 0:
		return "the device flags the object as overridden, so its output may not follow"
	}
	return ""
}
