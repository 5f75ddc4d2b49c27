package reports

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/reporting/reports/tally"
)

const (
	maxListed = 64 // entries of a setting that is a list
	tagPrefix = "tags."
)

// settings looks up a setting, and returns no value for one that the kind does not have.
type settings func(name string) model.Value

// spec holds the validated settings of a table or a report, as of one time.
type spec struct {
	kind, title string
	saved       model.Path  // of the report; the root for one that is not saved
	traced      bool        // its sources are recorded
	tenant      tenantPlace // of a report that is saved in a tenant
	logo        string
	prices      string // the path of a price list
	tenants     []string
	at          time.Time // in the report's zone
	paths       []model.Pattern
	variables   []string
	condition   *condition.OnValue // where or up; nil if there is none

	groupBy, aggregates, sort []string
	limit                     int64

	period           tally.Period // up to at
	step             string
	steps            []tally.Period
	target, rollover float64
	readings         bool
	outages          bool
	declared         tally.Declaration // of the meters that no context declares
	query            string
	maintenance      []model.Pattern
	siteMaintenance  bool
}

// withSettingInText moves the name of the invalid setting into an error's text, for an error that is
// not shown in a form.
func withSettingInText(err error) error {
	var known *model.Error
	isInvalid := errors.As(err, &known) && known.Kind == model.KindInvalid
	if isInvalid && known.Name != "" && known.Path.IsRoot() {
		return &model.Error{Kind: known.Kind, Detail: known.Name + ": " + known.Detail, Remedy: known.Remedy}
	}
	return err
}

func zoneOf(get settings) (*time.Location, error) {
	zone, err := schedule.ParseZone(get(settingTimezone).Text())
	return zone, invalid.In(settingTimezone, err)
}

func parseSpec(kind string, get settings, now time.Time) (*spec, error) {
	zone, err := zoneOf(get)
	if err != nil {
		return nil, err
	}
	s := &spec{
		kind: kind, at: now.Truncate(time.Millisecond).In(zone), limit: get(settingLimit).Int64(), query: get(settingQuery).Text(),
		target: get(settingTarget).Float64(), rollover: get(settingRollover).Float64(), readings: get(settingReadings).Bool(), logo: get(settingLogo).Text(),
		outages: get(settingOutages).Bool(), siteMaintenance: get(settingSiteWindows).Bool(), prices: get(settingPrices).Text(),
	}

	if err := s.parseLists(get); err != nil {
		return nil, err
	}
	if s.declared, err = parseDeclaration(get); err != nil {
		return nil, err
	}
	for _, name := range []string{settingWhere, settingUp} {
		if text := get(name).Text(); text != "" {
			if s.condition, err = condition.ParseOnValue(text); err != nil {
				return nil, invalid.In(name, err)
			}
		}
	}
	if kind != kindTable {
		err = s.parsePeriod(get)
	}
	return s, cmp.Or(err, s.check())
}

func (s *spec) parseLists(get settings) (err error) {
	var patterns, windows []string
	for name, list := range map[string]*[]string{
		settingPaths: &patterns, settingVariables: &s.variables, settingGroupBy: &s.groupBy, settingAggregate: &s.aggregates, settingSort: &s.sort,
		settingMaintenance: &windows, settingTenants: &s.tenants,
	} {
		if *list = controller.SplitList(get(name).Text()); len(*list) > maxListed {
			return invalid.Setting(name, "remove some", "%d entries, at most %d are allowed", len(*list), maxListed)
		}
	}

	if s.paths, err = controller.ParsePatterns(settingPaths, get(settingPaths).Text()); err != nil {
		return err
	}
	s.maintenance, err = controller.ParsePatterns(settingMaintenance, get(settingMaintenance).Text())
	return err
}

func (s *spec) parsePeriod(get settings) (err error) {
	if s.period, err = tally.ParsePeriod(get(settingPeriod).Text(), s.at); err != nil {
		return invalid.In(settingPeriod, err)
	}
	if s.step = get(settingStep).Text(); s.step == "none" {
		s.step = ""
	} else if s.step != "" && !tally.IsStep(s.step) {
		return invalid.Setting(settingStep, "use hour, day, week, month or none", "there is no step %.40q", s.step)
	}
	if _, err := s.period.Split(s.step); err != nil { // check the whole period, or the report would fail later in the month
		return invalid.In(settingStep, err)
	}
	if s.period.Until.After(s.at) {
		s.period.Until = s.at
	}
	s.steps, err = s.period.Split(s.step)
	return err
}

func (s *spec) check() error {
	for _, name := range s.tenants {
		if !isolation.ValidName.MatchString(strings.ReplaceAll(name, "*", "x")) {
			return invalid.Setting(settingTenants, "separate names by commas", "an entry is not a tenant's name, which has lower-case letters, digits and hyphens")
		}
	}
	for _, name := range s.variables {
		if model.CheckName(strings.ReplaceAll(name, "*", "x")) != nil {
			return invalid.Setting(settingVariables, "separate names by commas", "%.60q is not a name", name)
		}
	}
	for _, name := range s.aggregates {
		if aggregates[name] == nil {
			return invalid.Setting(settingAggregate, "use sum, avg, min or max", "there is no aggregate %.40q", name)
		}
	}

	for _, key := range s.groupBy {
		if !slices.Contains([]string{"all", "node", "kind", "parent"}, key) && !strings.HasPrefix(key, tagPrefix) && !s.selects(key) {
			return invalid.Setting(settingGroupBy, "use all, node, kind, parent, tags.KEY or one of variables", "%.60q is not a column", key)
		}
	}
	c := s.condition
	needsMoreThanValue := c != nil && (len(c.Vars)+len(c.Settings) > 0 || c.Clock)
	switch {
	case len(s.paths) == 0 && s.kind != kindQuery && s.kind != kindUsage:
		return invalid.Setting(settingPaths, "write it like /devices/**", "it selects nothing")
	case len(s.variables) == 0 && (s.kind == kindTable || s.kind == kindConsumption):
		return invalid.Setting(settingVariables, "name one, like cpu_percent or energy", "at least one is needed")
	case s.kind == kindAvailability && (c == nil) != (len(s.variables) == 0):
		return invalid.Setting(settingUp, "set both, like variables=temperature 'up=value < 8', or neither", "variables and up belong together")
	case s.kind == kindAvailability && needsMoreThanValue:
		return invalid.Setting(settingUp, "use only value", "other variables, settings and now are not known for the past")
	case c != nil && c.Previous:
		return invalid.Setting(map[string]string{kindTable: settingWhere, kindAvailability: settingUp}[s.kind], "use value", "previous is only for alerts")
	case s.limit < 0:
		return invalid.Setting(settingLimit, "use 0 for all rows", "it is negative")
	case !(s.target >= 0 && s.target <= 100):
		return invalid.Setting(settingTarget, "use 0 to 100", "%v is out of range", s.target)
	case !(s.rollover >= 0) || math.IsInf(s.rollover, 0):
		return invalid.Setting(settingRollover, "use 0 or a positive number", "%v is out of range", s.rollover)
	case s.rollover > 0 && s.declared.Type != tally.Auto && s.declared.Type != tally.Rising:
		return invalid.Setting(settingRollover, "use 0, or meter_type=rising", "only a rising meter wraps around")
	}
	return nil
}

func matches(pattern, name string) bool {
	matched, _ := path.Match(pattern, name) // a name has no special character but *
	return matched
}

func (s *spec) selects(name string) bool {
	return slices.ContainsFunc(s.variables, func(pattern string) bool { return matches(pattern, name) })
}

// isFirst reports whether a name belongs to the first column that is not a tag. Only that column
// selects a table's contexts. Otherwise a second column such as state would add every link and alert.
func (s *spec) isFirst(name string) bool {
	i := slices.IndexFunc(s.variables, func(pattern string) bool { return !strings.HasPrefix(pattern, tagPrefix) })
	return matches(s.variables[max(i, 0)], name)
}

func (s *spec) covers(at model.Path) bool {
	return slices.ContainsFunc(s.paths, func(p model.Pattern) bool { return p.Matches(at) })
}

// queryOver is the query for one step.
func (s *spec) queryOver(length time.Duration) string {
	text := fmt.Sprint(max(length.Milliseconds(), 1), "ms")
	return strings.NewReplacer("$__interval", text, "$__range", text).Replace(s.query)
}
