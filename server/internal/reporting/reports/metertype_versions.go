package reports

import (
	"cmp"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
	"banyan/tree"
)

const (
	settingFrom    = "from"
	settingChanged = "changed"
	settingEarlier = "earlier"
	settingMade    = "made"
	settingEnded   = "ended"

	// correctionTime is how long after a declaration was made or changed a further change is a correction
	// of it, rather than a change of the meter.
	correctionTime = 24 * time.Hour
	// maxVersions bounds the earlier versions of a declaration. The oldest are dropped.
	maxVersions = 100
)

// versionColumns are the settings that make up a version of a declaration, its start first.
var versionColumns = []model.Column{
	{Name: settingFrom, Type: model.TypeTime}, {Name: settingMeterType, Type: model.TypeString}, {Name: settingInterval, Type: model.TypeDuration},
	{Name: settingResetTime, Type: model.TypeString}, {Name: settingTimezone, Type: model.TypeString},
}

// earlierVersions returns the versions that a declaration had before its present one, the oldest first.
func earlierVersions(get settings) (versions []settings) {
	table := get(settingEarlier).Table()
	if table == nil || !slices.Equal(table.Columns, versionColumns) {
		return nil
	}
	for _, row := range table.Rows {
		version := func(name string) model.Value {
			return row[slices.IndexFunc(versionColumns, func(c model.Column) bool { return c.Name == name })]
		}
		if version(settingFrom).Time() < get(settingFrom).Time() {
			versions = append(versions, version)
		}
	}
	return versions
}

// keepVersion has a change of a declaration count from now on, unless it is a correction or names its start.
func (m meterTypes) keepVersion(p *controller.Proposal) {
	if !m.env.Releases.CanStore(meterscope.Kind, settingEarlier) {
		return
	}
	set := func(name string, value model.Value) {
		p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return a.Name == name })
		p.Settings = append(p.Settings, model.Argument{Name: name, Value: value})
	}
	now := model.TimeOf(m.env.Now().Truncate(time.Second))
	if p.At == nil {
		set(settingChanged, model.Instant(now))
		if m.env.Releases.CanStore(meterscope.Kind, settingMade) && p.Restores.IsZero() {
			set(settingMade, model.Instant(model.TimeOf(m.env.Now())))
		}
		return
	}

	before := p.At.SettingNamed
	changes := slices.ContainsFunc(versionColumns[1:], func(c model.Column) bool { return !before(c.Name).Equal(p.After(c.Name)) })
	_, namesStart := p.Given(settingFrom)
	isCorrection := time.Duration(now-before(settingChanged).Time()) < correctionTime || before(settingFrom).Time() > now
	if changes && !namesStart && !isCorrection {
		set(settingFrom, model.Instant(now))
	}

	versions := earlierVersions(before)
	if changes {
		set(settingChanged, model.Instant(now))
		versions = append(versions, before)
	}
	table := &model.Table{Columns: versionColumns}
	for _, get := range versions[max(0, len(versions)-maxVersions):] {
		if from := get(settingFrom).Time(); from < p.After(settingFrom).Time() {
			table.Rows = append(table.Rows, []model.Value{model.Instant(from), get(settingMeterType), get(settingInterval), get(settingResetTime), get(settingTimezone)})
		}
	}
	set(settingEarlier, model.TableValue(table))
}

// isRecord reports whether a meter-type is the record of one that was removed or narrowed.
func isRecord(c *tree.Context) bool { return !c.SettingNamed(settingEnded).IsNone() }

// keepRecord stores what a declaration has said so far beside it, if a proposal takes a meter away from it,
// unless that is a correction. A record outlasts its folder, and is deleted only by itself.
func (m meterTypes) keepRecord(p *controller.Proposal) error {
	before, now := p.At.SettingNamed, m.env.Now().Truncate(time.Second)
	if isRecord(p.At) {
		if p.Along {
			m.env.CreateAlso(p, p.Path, meterscope.Kind, before)
		}
		return nil
	}

	drops := func(setting string) bool {
		after := controller.SplitList(p.After(setting).Text())
		return slices.ContainsFunc(controller.SplitList(before(setting).Text()), func(item string) bool { return !slices.Contains(after, item) })
	}
	isCorrection := now.Sub(cmp.Or(before(settingMade).Time(), before(settingChanged).Time()).Std()) < correctionTime
	narrows := p.Op == controller.OpRemove || drops(settingPaths) || drops(settingVariables)
	if !narrows || isCorrection || !m.env.Releases.CanStore(meterscope.Kind, settingEnded) {
		return nil
	}
	path, err := controller.RecordPath(p.Path, now)
	if err != nil {
		return err
	}
	m.env.CreateAlso(p, path, meterscope.Kind, func(name string) model.Value {
		if name == settingEnded {
			return model.Instant(model.TimeOf(now))
		}
		return before(name)
	})
	return nil
}
