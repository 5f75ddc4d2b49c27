package reports

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
)

const (
	settingFrom    = "from"
	settingChanged = "changed"
	settingEarlier = "earlier"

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
