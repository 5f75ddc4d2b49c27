package reports

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

const (
	settingMeterType = "meter_type"
	settingInterval  = "interval"
	settingResetTime = "reset_time"

	typeAuto    = "auto"
	typeNames   = "rising, daily, session, net, interval-end, interval-start or power"
	maxInterval = 366 * 24 * time.Hour
)

// The settings that go with meter_type, in a report and in a declaration.
var (
	meterInterval  = model.Option(settingInterval, model.Plain, model.Duration(0), "The time between readings, by which missing ones are detected; 0 learns it from them.")
	meterResetTime = model.Option(settingResetTime, model.Plain, model.String("00:00"), "When a daily meter restarts from 0, in timezone.")
)

var meterTypeSchema = model.Schema{
	Kind: meterscope.Kind, Description: "Declares what the readings of meters mean, for all consumption reports.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "reports no longer know what its meters count",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: meterTypeForm,
	Settings: []model.Setting{
		model.TextOption(settingPaths, model.HoldsPathList, paths.Description),
		model.TextOption(settingVariables, model.Plain, "The meters, separated by commas; * stands for any text."),
		model.Option(settingMeterType, model.Plain, model.String(string(tally.Rising)), "A total that is rising, reset daily, reset by session, or net; "+
			"amounts stamped at the interval-end or interval-start; or power to integrate."),
		meterInterval, meterResetTime,
		model.TextOption(settingTimezone, model.Plain, "The time zone of a daily meter's clock, like Europe/Berlin."),
		model.EmptyOption(settingFrom, model.Plain, model.TypeTime, "Since when the meters have been of this type; empty is always. The node sets it if the type changes after its first day."),
		model.EmptyOption(settingChanged, model.Plain, model.TypeTime, "Written by the node: when the type was last changed."),
		model.Option(settingEarlier, model.Plain, model.TableValue(&model.Table{Columns: versionColumns}), "Written by the node: the types that held before from."),
		model.EmptyOption(settingMade, model.Plain, model.TypeTime, "Written by the node: when it was declared. For the time before, it selects the meters by the paths that they had then."),
		model.EmptyOption(settingEnded, model.Plain, model.TypeTime, "Written by the node: set if this is the record of a declaration that was removed or narrowed at that time."),
	},
}

// parseDeclaration reads meter_type and its details.
func parseDeclaration(get settings) (d tally.Declaration, err error) {
	if name := cmp.Or(get(settingMeterType).Text(), typeAuto); name != typeAuto {
		if d.Type = tally.Type(name); !slices.Contains(tally.Types, d.Type) {
			return d, invalid.Setting(settingMeterType, "use "+typeNames, "there is no meter type %.40q", name)
		}
	}

	d.Interval = get(settingInterval).Duration()
	if d.Interval != 0 && (d.Interval < time.Millisecond || d.Interval > maxInterval) {
		return d, invalid.Setting(settingInterval, "use 1ms to 366d, or 0 to learn it", "%v is out of range", d.Interval)
	}

	text := cmp.Or(get(settingResetTime).Text(), "00:00")
	clock, err := time.Parse("15:04", text)
	if err != nil {
		return d, invalid.Setting(settingResetTime, "write it like 06:00", "%.40q is not a time of day", text)
	}
	d.ResetAt = time.Duration(60*clock.Hour()+clock.Minute()) * time.Minute
	if d.ResetAt != 0 && d.Type != tally.Daily {
		return d, invalid.Setting(settingResetTime, "set meter_type=daily", "only a daily meter has one")
	}

	if d.Type == tally.Daily {
		d.Zone, err = zoneOf(get)
	}
	return d, err
}

// meterTypes is the controller of the kind meter-type.
type meterTypes struct {
	controller.Passive
	env controller.Env
}

func meterTypeKind(env controller.Env) controller.Declaration {
	return controller.Declaration{Schema: meterTypeSchema, Kind: controller.Kind{
		Controller: meterTypes{env: env}, Folder: Root, IsRecord: isRecord, Supplies: map[string]controller.Supplier{settingFrom: controller.ByOthers},
		Implied: func(c *tree.Context, setting string) bool {
			return slices.Contains([]string{settingChanged, settingEarlier, settingMade, settingEnded}, setting) || isRecord(c)
		},
	}}
}

// Check requires the right to configure everything that a declaration selects, before and after the
// change, because a declaration affects everybody's reports of those meters.
func (m meterTypes) Check(_ context.Context, p *controller.Proposal) error {
	if p.At != nil {
		if err := mayDeclare(p, meterscope.Patterns(p.At)); err != nil {
			return err
		}
		if err := m.keepRecord(p); err != nil || p.Op == controller.OpRemove {
			return err
		}
	}
	if root, valid := meterscope.Root(p.Path); !valid || !root.IsRoot() {
		return invalid.Input("choose /reports/NAME or /devices/NAME", "a meter type cannot be at this path")
	}

	selection := &spec{kind: kindConsumption}
	if err := selection.parseLists(p.After); err != nil {
		return err
	}
	if err := selection.check(); err != nil {
		return err
	}

	d, err := parseDeclaration(p.After)
	zone := p.After(settingTimezone).Text()
	switch {
	case d.Type == tally.Daily && (zone == "" || strings.EqualFold(zone, "Local")): // the local zone differs between tiers
		return invalid.Setting(settingTimezone, "name one like Europe/Berlin or UTC", "a daily meter needs the time zone of its clock")
	case err != nil:
		return err
	case d.Type == tally.Auto:
		return invalid.Setting(settingMeterType, "use "+typeNames, "a type is needed")
	}
	m.keepVersion(p)
	return mayDeclare(p, selection.paths)
}

func mayDeclare(p *controller.Proposal, patterns []model.Pattern) error {
	for _, pattern := range patterns {
		if !p.Rights.Covers(p.By, pattern, model.RightConfigure) {
			return model.Errorf(model.KindDenied, "it takes the right to configure everything that %s selects", pattern)
		}
	}
	return nil
}
