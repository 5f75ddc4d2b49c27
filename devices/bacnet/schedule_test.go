package bacnet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
)

var hours = wire.Schedule.Instance(1)

const setWeek = "schedule-1:set_week "

func scheduled(options simulated.Options, with ...simulated.Properties) *simulated.Device {
	d := airHandler(options)
	d.Add(door, "Gate", simulated.Properties{wire.DoorMembers: {wire.ID(d.Add(wire.BinaryOutput.Instance(2), "Lock")).In(1)}})
	d.Add(hours, "Hours", with...)
	return d
}

// sundayAt is a week with one entry.
func sundayAt(hour byte, value wire.Element) wire.List {
	none := wire.Group(0)
	return wire.List{none, none, none, none, none, none, wire.Group(0, wire.Primitive(wire.TagTime, hour, 0, 0, 0), value)}
}

// configure returns the error of a call, or its report.
func (r *running) configure(line string) string {
	tracker := &command.Tracker{Confirm: true}
	if failure := r.callIn(command.With(r.Context(), tracker), line); failure != "" {
		return failure
	}
	report := tracker.Await(r.Context())
	return fmt.Sprint(report, "|", report.Replaced, "|", report.Warnings)
}

func TestWeekKeepsItsDataType(t *testing.T) {
	for _, c := range []struct {
		with          simulated.Properties
		text, invalid string
		want          wire.Element
	}{
		{nil, "21.3", "NaN", wire.Real(21.3)},
		{simulated.Commands(16, fan), "On", "2", wire.Enum(1)},
		{simulated.Commands(16, mode), "night", "4", wire.Unsigned(2)},
		{simulated.Properties{wire.ScheduleDefault: {wire.Bool(false)}}, "on", "7", wire.Bool(true)},
		{simulated.Properties{wire.WeeklySchedule: sundayAt(1, wire.Signed(1))}, "-3", "1.5", wire.Signed(-3)},
		{simulated.Properties{wire.WeeklySchedule: sundayAt(1, wire.Double(1))}, "default", "", wire.Null()},
	} {
		inSite(t, func(s *site) {
			d := scheduled(simulated.Options{}, c.with)
			r := s.monitor(d, "allow_schedules=true")
			s.has(r.configure(setWeek+"sunday=6:00="+c.text), "confirmed")
			s.has(r.configure(setWeek+"sunday=7:00="+c.invalid), "sunday: ")
			s.equal(wire.Encode(d.Get(hours, wire.WeeklySchedule)...), wire.Encode(sundayAt(6, c.want)...))
		})
	}
}

func TestWeekIsCheckedAndShown(t *testing.T) {
	inSite(t, func(s *site) {
		d := scheduled(simulated.Options{}, simulated.Commands(15, valve))
		d.Set(valve, wire.MaxPresentValue, wire.Real(100))
		r := s.monitor(d, "allow_schedules=true")
		for days, want := range map[string]string{
			"": "no day", "monday=": "not a time", "monday=24:00=1": "not a time", "monday=6:00=1,06:00:00=2": "two entries",
		} {
			s.has(r.configure(setWeek+days), want)
		}

		s.has(r.configure(setWeek+"monday=6:00=120"), "nothing was written: analog-output-1: 120 is above")

		r.stop()
		r.resume("strict_commands=false")
		pass(time.Second)
		s.equal(r.configure(setWeek+"monday=18:00:30.5=default,6:00=120"),
			"confirmed: the device shows monday 06:00=120,18:00:30.5=default|monday none|[analog-output-1: 120 is above the object's maximum of 100]")
		r.shows("schedule-1:week Monday 06:00:00 120 Monday 18:00:30 default")
		s.has(r.call("schedule-1:read_week"), "|real|null|analog-output-1|15|%|")

		d.Set(hours, wire.WeeklySchedule, sundayAt(1, wire.Text("eco"))...)
		s.has(r.configure(setWeek+"monday=6:00=1"), "data type")
	})
}

func TestScheduleNeedsThePermitsOfWhatItCommands(t *testing.T) {
	const doors, lifeSafety, channel = "allow_doors", "allow_life_safety", wire.Type(53)
	remote := simulated.Commands(16, fan)
	remote[wire.ObjectPropertyReferences] = append(remote[wire.ObjectPropertyReferences], wire.ID(wire.Device.Instance(9)).In(3))
	for name, c := range map[string]struct {
		with  simulated.Properties
		needs []string
	}{
		"a fan":            {simulated.Commands(16, fan), nil},
		"a door":           {simulated.Commands(16, fan, door), []string{doors}},
		"a lock":           {simulated.Commands(16, wire.BinaryOutput.Instance(2)), []string{doors}},
		"another device":   {remote, []string{doors}},
		"priority 2":       {simulated.Commands(2, fan), []string{lifeSafety}},
		"unknown priority": {simulated.Commands(99, fan), []string{lifeSafety}},
		"a channel":        {simulated.Commands(16, channel.Instance(1)), []string{doors, lifeSafety}},
		"garbled targets":  {simulated.Properties{wire.ObjectPropertyReferences: {wire.Null()}}, []string{doors, lifeSafety}},
		"unread targets":   {nil, []string{doors, lifeSafety}},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := scheduled(simulated.Options{})
				writes, r := countWrites(d, nil), s.monitor(d)
				s.has(r.configure(setWeek+"monday=6:00=1"), "allow_schedules")
				r.restartNode("allow_schedules=true")

				d.Delete(hours, wire.ObjectPropertyReferences) // without a new database revision
				for property, value := range c.with {
					d.Set(hours, property, value...)
				}
				for _, permit := range c.needs {
					s.has(r.configure(setWeek+"monday=6:00=1"), permit)
					s.has(r.call("schedule-1:read_week"), permit)
					r.restartNode(permit + "=true")
				}
				s.has(r.configure(setWeek+"monday=6:00=1"), "confirmed")
				s.equal(writes.Load(), 1)
			})
		})
	}
}

func TestAnotherWorkstationsWeekIsNotOverwritten(t *testing.T) {
	inSite(t, func(s *site) {
		d := scheduled(simulated.Options{})
		r := s.monitor(d, "allow_schedules=true")
		revision := func() string { return " revision=" + strings.Split(r.call("schedule-1:read_week"), "|")[7] }
		old := revision()
		d.Set(hours, wire.WeeklySchedule, sundayAt(9, wire.Real(19))...)

		s.has(r.configure(setWeek+"sunday=6:00=1"), "has changed in the device")
		pass(time.Minute)
		s.has(r.configure(setWeek+"sunday=6:00=1"+old), "has changed in the device")
		s.has(r.configure(setWeek+"monday=6:00=1 friday=6:00=2"+revision()), "confirmed")
		r.shows("schedule-1:week Monday 06:00:00 1 Friday 06:00:00 2 Sunday 09:00:00 19")
	})
}

func TestWeekOnDevicesWithLimits(t *testing.T) {
	const one, two = "monday=6:00=1,8:00=2", "monday=6:00=1,8:00=2 friday=6:00=1,8:00=2"
	refuse := func(index uint64) simulated.Hook {
		return func(r request, run execute) *wire.APDU {
			if n, _ := r.Args.Field(2).Unsigned(); n == index {
				return r.Refuse(wire.ErrWriteDenied)
			}
			return run()
		}
	}
	for name, c := range map[string]struct {
		apdu, writes int
		hook         simulated.Hook
		days, want   string
	}{
		"at once":         {480, 1, nil, two, "confirmed:"},
		"small requests":  {50, 2, nil, two, "confirmed:"},
		"a day too long":  {50, 0, nil, two + ",9:00=1,10:00=2", "friday does not fit"},
		"only days":       {480, 3, refuse(0), two, "confirmed:"},
		"only whole":      {480, 2, refuse(1), one, "confirmed:"},
		"fails halfway":   {50, 2, refuse(5), two, "the days before friday are"},
		"ignores":         {480, 1, ignoreWrite, one, "not followed: the device shows monday none"},
		"a lost answer":   {480, 1, loseAck, two, "confirmed:"},
		"a lost request":  {480, 1, func(request, execute) *wire.APDU { return nil }, two, "may or may not"},
		"nothing changes": {480, 0, nil, "monday=none", "confirmed"},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := scheduled(simulated.Options{MaxAPDU: c.apdu, NoSegmentation: true})
				writes := countWrites(d, c.hook)
				s.has(s.monitor(d, "allow_schedules=true").configure(setWeek+c.days), c.want)
				s.equal(writes.Load(), c.writes)
			})
		})
	}
}

func TestRelinquishDefault(t *testing.T) {
	inSite(t, func(s *site) {
		const ofValve = "analog-output-1:set_default "
		d := scheduled(simulated.Options{})
		r := s.monitor(d)
		s.has(r.configure(ofValve+"value=30"), "allow_schedules")

		r.restartNode("allow_schedules=true")
		s.has(r.configure("access-door-1:set_default value=1"), "allow_doors")
		s.has(r.configure("binary-output-2:set_default text=On"), "allow_doors")
		s.equal(r.configure("multi-state-value-1:set_default text=Night expected=Day"),
			"confirmed: the device shows Night as its default; the default is in control|the default Day|[]")
		r.shows("multi-state-value-1:text Night")

		d.Set(valve, wire.RelinquishDefault, wire.Real(5))
		s.has(r.configure(ofValve+"value=30"), "has changed to 5")
		s.has(r.configure(ofValve+"value=30 expected=0"), "has changed to 5")
		countWrites(d, ignoreWrite)
		s.has(r.configure(ofValve+"value=30"), "not followed")
		writes := countWrites(d, loseAck)
		s.has(r.configure(ofValve+"value=30"), "confirmed:")
		s.equal(writes.Load(), 1)
	})
}

// FuzzDay checks that a day which is accepted is shown as a text that means the same.
func FuzzDay(f *testing.F) {
	f.Add("18:00:30.5=default, 6:00=21.3", byte(wire.TagReal))
	f.Add("0:00=on", byte(wire.TagEnum))
	f.Fuzz(func(t *testing.T, text string, tag byte) {
		sch := &schedule{tag: tag}
		day, err := parseDay(text, sch.parseValue)
		if err != nil || scheduleTypes[tag] == "" {
			return
		}
		again, err := parseDay(dayText(day), sch.parseValue)
		if err != nil || string(wire.Encode(again...)) != string(wire.Encode(day...)) {
			t.Errorf("%q is shown as %q, which means %s, %v", text, dayText(day), again, err)
		}
	})
}
