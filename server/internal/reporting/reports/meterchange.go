package reports

import (
	"context"
	"math"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

const (
	kindMeterChange = "meter-change"

	settingMeter      = "meter"
	settingTime       = "time"
	settingOldReading = "old_reading"
	settingNewReading = "new_reading"
)

// A change is a context of its own, not a point in history: it can be corrected, it outlasts the
// samples and the device, and a consumer can record one for a meter that it may only view.
var meterChangeSchema = model.Schema{
	Kind: kindMeterChange, Description: "Records that a meter was replaced, so that consumption reports stay exact.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "reports no longer allow for the replaced meter",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: meterChangeForm,
	Settings: []model.Setting{
		model.TextOption(settingMeter, model.HoldsExistingPath, "The counter, like /devices/main-meter:energy."),
		model.EmptyOption(settingTime, model.Plain, model.TypeTime, "When the meter was replaced."),
		model.EmptyOption(settingOldReading, model.Plain, model.TypeFloat64, "The last reading of the old meter, in the counter's unit."),
		model.Option(settingNewReading, model.Plain, model.Float64(0), "The first reading of the new meter."),
	},
}

// meterChanges is the controller of the kind meter-change.
type meterChanges struct{ controller.Passive }

func meterChangeKind() controller.Declaration {
	return controller.Declaration{Schema: meterChangeSchema, Kind: controller.Kind{Controller: meterChanges{}, Folder: Root}}
}

// Check requires the right to configure the meter, since a change alters everybody's reports of it.
func (meterChanges) Check(_ context.Context, p *controller.Proposal) error {
	if p.At != nil {
		if was, err := model.ParseAddress(p.At.SettingNamed(settingMeter).Text()); err == nil && !mayConfigure(p, was) {
			return model.Errorf(model.KindDenied, "it takes the right to configure its meter")
		}
	}
	if p.Op == controller.OpRemove {
		return nil
	}

	root, besideTypes := meterscope.Root(p.Path)
	reserved := slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(p.Path) })
	if reserved && (!besideTypes || !root.IsRoot()) {
		return &model.Error{Kind: model.KindInvalid, Detail: "a meter change cannot be at this path", Remedy: "choose one like /reports/NAME or /devices/NAME"}
	}
	meter, err := model.ParseAddress(p.After(settingMeter).Text())
	if err != nil || meter.Name == "" {
		return invalid.Setting(settingMeter, "write it like /devices/main-meter:energy", "it is not the address of a variable")
	}
	if p.At == nil || !p.At.SettingNamed(settingMeter).Equal(p.After(settingMeter)) { // the meter may have been removed since
		c, exists := p.Tree.Lookup(meter.Path)
		isMeter := func(v model.Variable) bool { return v.Name == meter.Name && isCounter(v.Type) }
		if !exists || !mayConfigure(p, meter) || !slices.ContainsFunc(c.Schema.Variables, isMeter) {
			return invalid.Setting(settingMeter, "name a number that you may configure, by its address at this node", "there is no such counter")
		}
	}
	if at := p.After(settingTime); at.IsNone() || at.Time() <= 0 {
		return invalid.Setting(settingTime, "write it like 2026-11-03T10:30:00+01:00", "the time of the change is needed")
	}
	for _, name := range []string{settingOldReading, settingNewReading} {
		if v := p.After(name); v.IsNone() || !finite(v.Float64()) {
			return invalid.Setting(name, "give the reading in the counter's unit", "a number is needed")
		}
	}
	return nil
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

func mayConfigure(p *controller.Proposal, meter model.Address) bool {
	entity := access.Entity{Path: meter.Path, Name: meter.Name, Sort: model.EntryVariable}
	if c, exists := p.Tree.Lookup(meter.Path); exists {
		entity.Kind = c.Schema.Kind
	}
	return p.Rights.Decide(access.Question{Principal: p.By, Entity: entity, Need: model.RightConfigure, Acting: true}).Allowed
}

// meterChanges returns the recorded changes of each counter, in order. They apply whether or not the
// user may see their contexts, because they reveal only readings of a counter that the user may read.
func (r *run) meterChanges(all []*series) map[*series][]tally.Change {
	byAddress := map[model.Address][]*series{} // the latest first
	found := map[*series][]tally.Change{}
	for _, s := range all {
		byAddress[s.address()] = append(byAddress[s.address()], s)
	}
	r.cfg.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.Schema.Kind != kindMeterChange {
			return true
		}
		change := tally.Change{
			At: c.SettingNamed(settingTime).Time().Std(), Old: c.SettingNamed(settingOldReading).Float64(), New: c.SettingNamed(settingNewReading).Float64(),
		}
		var s *series
		for i, meter := range meterOf(c, byAddress) {
			if i == 0 || meter.removed.After(change.At) {
				s = meter
			}
		}
		happened := change.At.Unix() > 0 && !change.At.After(r.cfg.Now())
		validReadings := finite(change.Old) && finite(change.New)
		if s != nil && happened && validReadings {
			found[s] = append(found[s], change)
		}
		return true
	})
	for s, changes := range found {
		slices.SortStableFunc(changes, func(a, b tally.Change) int { return a.At.Compare(b.At) })
		// A site and its consumer may both have recorded it.
		found[s] = slices.CompactFunc(changes, func(a, b tally.Change) bool {
			return a.Old == b.Old && a.New == b.New && b.At.Sub(a.At).Abs().Hours() < 24
		})
	}
	return found
}

// meterOf finds the counters that have had the address of a change. A mounted change has the address that the counter has at
// the change's owner, and applies only to what is mounted through that node.
func meterOf(c *tree.Context, byAddress map[model.Address][]*series) []*series {
	text := c.SettingNamed(settingMeter).Text()
	for mount := c.Path.Parent(); ; mount = mount.Parent() {
		if controller.Own(c) {
			mount = model.Root
		}
		at, err := model.ParseAddress(strings.TrimSuffix(mount.String(), "/") + text)
		if s := byAddress[at]; err == nil && s != nil && meterscope.Reaches(c, &s[0].Context) {
			return s
		} else if mount.IsRoot() {
			return nil
		}
	}
}

// listChanges adds a table of the changes within the period, if there are any.
func (r *run) listChanges(all []*series, changes map[*series][]tally.Change) {
	t := r.addTable("Meter changes", textColumn("counter"), textColumn("time"), numberColumn("old reading", ""), numberColumn("new reading", ""), textColumn("unit"))
	for _, s := range all {
		for _, c := range changes[s] {
			if !c.At.Before(r.period.From) && !c.At.After(r.period.Until) {
				t.Add(false, s.address().String(), c.At.In(r.at.Location()), c.Old, c.New, s.Unit)
			}
		}
	}
	if len(t.Rows) == 0 {
		r.doc.Tables = r.doc.Tables[:len(r.doc.Tables)-1]
	}
}
