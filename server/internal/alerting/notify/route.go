package notify

import (
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	weekly "banyan/internal/schedule"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/notify/standby"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
)

// route is the validated settings of a route. It is immutable.
type route struct {
	paging.Policy
	path               string
	within             model.Path    // it matches only alerts that are defined there: its tenant, or the root
	author             *runas.Author // nil if an older release saved it
	severity           model.Severity
	paths, definitions []model.Pattern
	tags, labels       tags.Selector
	schedule           schedule
	fallbackAfter      time.Duration
	standbyAfter       time.Duration // 0 unless it is a standby route
	way                standby.Way   // the links to the node whose loss activates it
}

// maxGather bounds how long a new alert can wait for the summary of an outage.
const maxGather = 15 * time.Minute

var groupFields = []string{"definition", "node", "path", "severity", "alert"}

func newRoute(path string, get settings) (*route, error) {
	r := &route{path: path, Policy: paging.Policy{
		GroupBy: controller.SplitList(get(settingGroupBy).Text()), Disabled: !get(settingEnabled).Bool(),
		SendAcknowledged: get(settingSendAcknowledged).Bool(), SendResolved: get(settingSendResolved).Bool(), Combine: get(settingCombine).Bool(),
	}}
	r.OnDuty = r.schedule.covers

	for _, d := range []struct {
		name string
		to   *time.Duration
	}{
		{settingGroupWait, &r.GroupWait}, {settingGroupInterval, &r.GroupInterval}, {settingRepeat, &r.Repeat}, {settingFallbackAfter, &r.fallbackAfter},
		{settingUnknownAfter, &r.UnknownAfter}, {settingGather, &r.Gather},
	} {
		if *d.to = get(d.name).Duration(); *d.to < 0 {
			return nil, invalid.Setting(d.name, "use 0s or more", "%s is negative", *d.to)
		}
	}
	if r.Gather > maxGather {
		return nil, invalid.Setting(settingGather, "use 0s to 15m", "%s is too long", r.Gather)
	}
	for _, field := range r.GroupBy {
		if !slices.Contains(groupFields, field) && !strings.HasPrefix(field, "labels.") && !strings.HasPrefix(field, "tags.") {
			return nil, invalid.Setting(settingGroupBy, yamlfile.DidYouMean(field, append(slices.Clone(groupFields), "labels.NAME", "tags.NAME")), "alerts have no field %.40q", field)
		}
	}

	var err error
	if text := get(runas.SettingPrincipal).Text(); text != "" {
		if r.author, err = runas.ParseWatcher(text); err != nil {
			return nil, invalid.In(runas.SettingPrincipal, err)
		}
	}
	if text := get(settingSeverity).Text(); text != "" {
		if r.severity, err = model.ParseSeverity(text); err != nil {
			return nil, invalid.Setting(settingSeverity, "use debug, info, notice, warning, error or critical", "there is no severity %.40q", text)
		}
	}

	if r.paths, err = controller.ParsePatterns(settingPaths, get(settingPaths).Text()); err != nil {
		return nil, err
	}
	if r.definitions, err = controller.ParsePatterns(settingDefinitions, get(settingDefinitions).Text()); err != nil {
		return nil, err
	}
	if r.tags, err = tags.ParseSelector(get(settingTags).Text()); err != nil {
		return nil, invalid.Setting(settingTags, "", "%v", err)
	}
	if r.labels, err = tags.ParseSelector(get(settingLabels).Text()); err != nil {
		return nil, invalid.Setting(settingLabels, "write it as for tags, like check=port-down", "%v", err)
	}
	if r.schedule, err = parseSchedule(get(settingSchedule).Text(), get(settingTimezone).Text()); err != nil {
		return nil, err
	}
	if err := r.setStandby(get); err != nil {
		return nil, err
	}
	return r, r.setChannels(get)
}

func (r *route) setChannels(get settings) (err error) {
	if r.Channels = controller.SplitList(get(settingChannel).Text()); len(r.Channels) == 0 {
		return invalid.Setting(settingChannel, "set it, like channel=/channels/ops", "a route needs a channel")
	}
	slices.Sort(r.Channels)
	r.Channels = slices.Compact(r.Channels)
	if r.Fallback = strings.TrimSpace(get(settingFallback).Text()); slices.Contains(r.Channels, r.Fallback) {
		return invalid.Setting(settingFallback, "name another channel", "%s is already a channel of the route", r.Fallback)
	}
	r.Steps, err = parseSteps(get(settingEscalate).Text())
	return err
}

// parseSteps reads "15m /channels/oncall, 1h /channels/boss".
func parseSteps(text string) ([]paging.Step, error) {
	const hint = "write it like 15m /channels/oncall, 1h /channels/boss"
	var steps []paging.Step
	for i, item := range controller.SplitList(text) {
		words := strings.Fields(item)
		after, err := model.ParseDuration(words[0])
		if err != nil || after <= 0 || len(words) != 2 {
			return nil, invalid.Setting(settingEscalate, hint, "step %d: expected a duration and a channel, not %.60q", i+1, item)
		}
		if i > 0 && after < steps[i-1].After {
			return nil, invalid.Setting(settingEscalate, "each delay counts from the first notification; list them in order", "step %d comes before step %d", i+1, i)
		}
		steps = append(steps, paging.Step{After: after, Channel: words[1]})
	}
	return steps, nil
}

// schedule is a set of weekly periods in one time zone. An empty one is always on.
type schedule struct {
	periods weekly.Weekly
	zone    *time.Location
}

// parseSchedule reads periods like "mon-fri 08:00-18:00; sat,sun". Days or times may be left out.
func parseSchedule(text, zone string) (s schedule, err error) {
	if s.zone, err = weekly.ParseZone(zone); err != nil {
		return s, invalid.In(settingTimezone, err)
	}
	s.periods, err = weekly.ParseWeekly(text)
	return s, invalid.In(settingSchedule, err)
}

// covers compares wall-clock time, so periods follow daylight saving time.
func (s *schedule) covers(now time.Time) bool { return s.periods.Covers(now.In(s.zone)) }

// targetRef is a channel, rota or user that a route names, and the setting that names it.
type targetRef struct{ setting, channel string }

func (r *route) targetRefs() []targetRef {
	var uses []targetRef
	for _, channel := range r.Channels {
		uses = append(uses, targetRef{settingChannel, channel})
	}
	for _, s := range r.Steps {
		uses = append(uses, targetRef{settingEscalate, s.Channel})
	}
	if r.Fallback != "" {
		uses = append(uses, targetRef{settingFallback, r.Fallback})
	}
	return uses
}

// selects reports whether one of the patterns matches a path, or there are none. A pattern without
// wildcards also selects what is below its path.
func selects(patterns []model.Pattern, path model.Path) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(p model.Pattern) bool {
		return p.Matches(path) || !strings.Contains(p.String(), "*") && p.Prefix().Contains(path)
	})
}

// admits applies the filters that do not depend on what an alert is about.
func (r *route) admits(o *observed) bool {
	if o.Mounted && lifecycle.IsCutOffDrill(o.Alert.ID, o.Alert.Labels) { // it would not have got here
		return false
	}
	takesDefinition := r.within.Contains(o.definition) && r.namesDefinition(o)
	return takesDefinition && o.severity >= r.severity && r.labels.Matches(o.Alert.Labels)
}

func (r *route) namesDefinition(o *observed) bool {
	return selects(r.definitions, o.definition) || !o.original.IsRoot() && selects(r.definitions, o.original)
}

func (r *route) matches(o *observed) bool {
	return r.admits(o) && selects(r.paths, o.path) && r.tags.Matches(o.Alert.Tags)
}
