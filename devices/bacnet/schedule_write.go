package bacnet

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/invalid"
	"banyan/model"
)

// weekEdit is a change to a weekly schedule.
type weekEdit struct {
	*schedule       // before the change
	wanted    week  // with the other days as they are
	changed   []int // days
}

// setWeek is the function set_week. The caller holds commanding.
func (d *device) setWeek(ctx context.Context, out publisher, s *session, o *object, arguments []model.Argument) error {
	var shown wire.List
	d.locked(func() { shown, _ = wire.Decode([]byte(o.week)) }) // it was decoded before
	sch, err := d.readSchedule(ctx, out, s, o.id)
	if err != nil {
		return err
	}
	if err := d.checkSchedule(sch); err != nil {
		return err
	}
	edit, err := sch.edit(arguments)
	if err != nil {
		return err
	}
	if err := d.cautionWeek(ctx, edit); err != nil {
		return err
	}

	defer func() { _, _ = d.reread(ctx, out, s, o) }() // or the next poll shows the week
	if err := edit.checkUnchanged(devices.Argument(arguments, "revision"), shown); err != nil {
		return err
	}
	if err := edit.write(ctx, s); err != nil {
		return err
	}

	look := func(ctx context.Context) command.Observation { return edit.observe(ctx, s) }
	command.Replaced(ctx, sch.week.text(edit.changed))
	command.Expect(ctx, command.Check{Seen: look(ctx), Look: look, Settle: command.ScanTime})
	return nil
}

func (sch *schedule) edit(arguments []model.Argument) (e *weekEdit, err error) {
	const hint = "write a day like monday=06:00=21,18:00=default, or monday=none"
	e = &weekEdit{schedule: sch, wanted: sch.week}
	given := false
	for i, name := range dayNames {
		text := devices.Argument(arguments, name)
		if text.IsNone() {
			continue
		}
		if e.wanted[i], err = parseDay(text.Text(), sch.parseValue); err != nil {
			return nil, invalid.Input(hint, "%s: %v", name, err)
		}
		given = true
	}

	if !given {
		return nil, invalid.Input(hint, "no day is given")
	}
	e.changed = e.wanted.daysUnlike(&sch.week)
	return e, nil
}

// cautionWeek warns of a priority from 3 to 5, and of the first value outside a target's limits.
func (d *device) cautionWeek(ctx context.Context, e *weekEdit) error {
	if c := (writeCommand{priority: e.priority}); c.isProtective() && len(e.targets) > 0 {
		text := fmt.Sprintf("the schedule writes at priority %d, above the device's minimum on and off times", e.priority)
		if err := command.Caution(ctx, d.strict, text); err != nil {
			return err
		}
	}

	for _, day := range e.changed {
		for entry := range slices.Chunk(e.wanted[day], 2) {
			for _, t := range e.targets {
				if c := (writeCommand{desc: t.desc, value: entry[1]}); t.desc != nil && c.limitViolation() != "" {
					return command.OutOfRange(ctx, d.strict, t.String()+": "+c.limitViolation())
				}
			}
		}
	}
	return nil
}

// checkUnchanged fails if the caller cannot have seen what would be replaced. Without a revision,
// the caller is assumed to have seen the week that the node shows.
func (e *weekEdit) checkUnchanged(revision model.Value, shown wire.List) error {
	seen, _ := weekOf(shown)
	outdated := slices.ContainsFunc(e.week.daysUnlike(&seen), func(day int) bool { return slices.Contains(e.changed, day) })
	if !revision.IsNone() {
		outdated = revision.Text() != e.week.revision()
	}

	if outdated && len(e.changed) > 0 {
		return errChangedMeanwhile("the schedule has changed in the device since it was read")
	}
	return nil
}

// write sends several days as the whole week if that fits, so that all change or none. Some devices
// take only single days, and others only the whole week.
func (e *weekEdit) write(ctx context.Context, s *session) error {
	var whole wire.List
	for _, day := range e.wanted {
		whole = append(whole, wire.Group(0, day...))
	}
	ref := client.Ref{Object: e.id, Property: wire.WeeklySchedule}
	for _, day := range e.changed {
		if !s.fits(ref.At(1), whole[day]) {
			return invalid.Input("use fewer entries", "nothing was written: %s does not fit into the %d bytes of a request to this device", dayNames[day], s.APDU())
		}
	}

	untried := s.fits(ref, whole...)
	if untried && len(e.changed) > 1 {
		if err := e.send(ctx, s, e.changed, ref, whole...); !isRefusal(err) {
			return writeError(err)
		}
		untried = false
	}

	for n, day := range e.changed {
		switch err := e.send(ctx, s, []int{day}, ref.At(uint32(day+1)), whole[day]); {
		case err == nil:
		case untried && isRefusal(err):
			return writeError(e.send(ctx, s, e.changed, ref, whole...))
		case n == 0:
			return writeError(err)
		default:
			return &model.Error{
				Kind: model.KindUnknownFate, Remedy: "check the week, and set the remaining days again",
				Detail: fmt.Sprintf("the week is partly written: the days before %s are, and that one has failed (%v)", dayNames[day], err),
			}
		}
	}
	return nil
}

// send writes some days once. If no answer comes, it reads whether they have arrived.
func (e *weekEdit) send(ctx context.Context, s *session, days []int, ref client.Ref, value ...wire.Element) error {
	err := s.writeProperty(ctx, ref, value...)
	if errors.Is(err, client.ErrSilent) {
		if now, unread := s.readWeek(ctx, e.id); unread == nil && now.text(days) == e.wanted.text(days) {
			return nil
		}
	}
	return err
}

func (e *weekEdit) observe(ctx context.Context, s *session) command.Observation {
	now, err := s.readWeek(ctx, e.id)
	if err != nil {
		return command.Observation{Reason: "the schedule could not be read after the write"}
	}

	wrong := now.daysUnlike(&e.wanted)
	seen := command.Observation{State: command.Differs, Found: now.text(wrong)}
	switch {
	case len(wrong) == 0:
		return command.Observation{State: command.Shown, Found: now.text(e.changed)}
	case now.revision() == e.week.revision():
		seen.Reason = "the schedule has not changed, so the device ignored the write or its program overwrites it"
	default:
		seen.Reason = "the device has dropped or rounded entries, or another workstation has written too"
	}
	return seen
}
