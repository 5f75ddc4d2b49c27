package alerts

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/internal/text/clip"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/corrective"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/store/eventlog"
)

// Limits of a definition.
const (
	maxWatches    = 64
	maxExceptions = 256
	maxDuration   = 366 * 24 * time.Hour
	maxFlapCount  = 100
	maxActions    = 10_000
)

// spec is the parsed settings of a definition. It is immutable.
type spec struct {
	onSuspended bool // its condition names the device state "suspended", which otherwise makes an alert unknown

	enabled, mounted, local, rootCause bool
	builtin                            string
	author                             *author // nil for a built-in definition that nobody has changed
	policy                             lifecycle.Policy
	severity                           model.Severity // zero takes that of the event
	message                            template.Template
	description, runbook, limit        string
	basis                              string // changes with the settings that decide when an alert clears

	watches     []watch
	except      []watch
	kinds       []string
	when, clear *condition.OnValue
	levels      *rule.Limits // nil without thresholds
	missingFor  time.Duration
	againAfter  time.Duration // notify_again_after
	renewsJobs  bool          // that has no value, so its default for jobs applies
	onUnchanged bool          // its condition and delay are those of unchanged_for
	reportBlind bool
	// everySample means that an unchanged value can change the verdict, and periodic that the
	// verdict can change without a sample.
	everySample, periodic bool
	expectsNull           bool // a condition deals with the lack of a value

	rule       *series.Rule // nil unless it is on a query
	ownMessage bool         // it has a message, which overrides the annotations of an alerting rule

	onEvents              bool
	log                   model.Log
	whenEvent, clearEvent *condition.Condition
	words                 eventlog.Words // that the message of an event must have to raise an alert
	by                    []string

	actions      map[string]*corrective.Action // by kind of transition
	actionLimit  int
	actionWindow time.Duration
}

// watch selects variables.
type watch struct {
	pattern  model.Pattern
	variable string        // may contain *
	exact    model.Address // what it names, if it has no wildcard
}

// names reports whether the watch selects a variable name.
func (w *watch) names(variable string) bool {
	matches, _ := path.Match(w.variable, variable) // the pattern was checked
	return matches
}

// parseSpec reads and checks the settings of a definition.
func parseSpec(get func(string) model.Value) (*spec, error) {
	for i := range definitionSchema.Settings {
		name := definitionSchema.Settings[i].Name
		if d := get(name).Duration(); d < 0 || d > maxDuration {
			return nil, invalid.Setting(name, "use 0 to 8784h", "the duration is out of range")
		}
	}

	s := &spec{
		onSuspended: strings.Contains(get(settingWhen).Text(), devices.StateSuspended),
		enabled:     get(settingEnabled).Bool(), mounted: get("mounted").Bool(), local: get("local").Bool(), rootCause: get("root_cause").Bool(),
		builtin: get(settingBuiltin).Text(), missingFor: get("missing_for").Duration(), reportBlind: get(settingReportBlind).Bool(),
		policy: lifecycle.Policy{
			Delay: get("delay").Duration(), ClearDelay: get("clear_delay").Duration(), ClearAfter: get("clear_after").Duration(),
			CloseAfter: get("close_after").Duration(), EscalateAfter: get("escalate_after").Duration(),
			FlapWindow: get("flap_window").Duration(), FlapCount: int(get("flap_count").Int64()),
		},
	}
	if n := s.policy.FlapCount; n != 0 && (n < 2 || n > maxFlapCount) {
		return nil, invalid.Setting("flap_count", "use 2 to 100, or 0 to turn flap detection off", "the count is out of range")
	}

	get, err := s.parseFrozen(get)
	if err != nil {
		return nil, err
	}
	get, err = s.parseLevels(get)
	if err == nil && get(series.SettingQuery).Text() == "" {
		_, err = series.NewAlerting(get) // refuses its settings
	}
	if err != nil {
		return nil, err
	}

	switch onVariables, onEvents := get(settingWatch).Text() != "", get(settingLog).Text() != ""; {
	case get(settingText).Text() != "" && !onEvents:
		err = invalid.Setting(settingText, "set log=event too", "only a definition on events looks for words")
	case get(settingExcept).Text() != "" && (!onVariables || s.builtin != ""):
		err = invalid.Setting(settingExcept, "", "only a definition of your own with watch can leave variables out")
	case s.builtin == builtinChecks: // each check has its own conditions
	case get(series.SettingQuery).Text() != "":
		err = s.parseQuery(get)
	case get(series.SettingBaseline).Duration() != 0:
		err = invalid.Setting(series.SettingBaseline, "instead of watch, set it like query=temperature", "a baseline needs a query")
	case onVariables && onEvents:
		err = invalid.Setting(settingLog, "set only one of watch and log", "a definition is either on variables or on events")
	case onVariables:
		err = s.parseVariables(get)
	case onEvents:
		err = s.parseEvents(get)
	case s.builtin != builtinExternal:
		err = invalid.Setting(settingWatch, "set it like watch='/devices/*:temperature', or set query for PromQL, or log=event for events", "the definition watches nothing")
	}
	if err != nil {
		return nil, err
	}

	if err := s.parseAgainAfter(get); err != nil {
		return nil, err
	}
	if err := s.parseTexts(get); err != nil {
		return nil, err
	}
	if name := get(settingSeverity).Text(); name != severityOfEvent || !s.onEvents {
		if s.severity, err = model.ParseSeverity(name); err != nil {
			return nil, invalid.In(settingSeverity, err)
		}
	}
	if s.author, err = parseAuthor(get(settingPrincipal).Text()); err != nil {
		return nil, err
	}
	return s, s.parseActions(get)
}

// parseTexts reads the description and the runbook, and derives basis and limit.
func (s *spec) parseTexts(get func(string) model.Value) error {
	for name, into := range map[string]*string{settingDescription: &s.description, settingRunbook: &s.runbook} {
		*into = strings.TrimSpace(get(name).Text())
		if len(*into) > lifecycle.MaxMessageBytes {
			return model.Errorf(model.KindInvalid, "the %s has %d bytes; the limit is %d", name, len(*into), lifecycle.MaxMessageBytes)
		}
		*into = clip.Prefix(secrettext.Masked(*into), lifecycle.MaxMessageBytes) // every alert has a copy
	}
	when := get(settingWhen).Text()
	query := get(series.SettingQuery).Text()
	s.basis = basisOfEvents
	if s.onEvents || s.builtin == builtinExternal {
		return nil
	}
	s.basis = lifecycle.Digest(fmt.Sprintf("%q", []any{when, get(settingClear).Text(), query, s.missingFor.String(), get(series.SettingBaseline).String(), get("tolerance").String()}))
	isDeviceDown := when == builtin.Definitions[builtin.DeviceDown][settingWhen].Text() // as a tenant has it
	if s.builtin == "" && !isDeviceDown {                                               // built-in conditions would tell a reader nothing
		s.limit = lifecycle.Shorten(cmp.Or(when, query), lifecycle.MaxValueBytes)
	}
	if s.onUnchanged {
		s.limit = "unchanged for " + s.policy.Delay.String()
	}
	return nil
}

// basisOfEvents is the basis of all alerts that events raise and clear.
const basisOfEvents = "events"

const watchHint = "write it like /devices/*:temperature; * is one segment and ** is any number"

// parseWatches reads a setting that selects variables.
func parseWatches(setting, list string) (watches []watch, err error) {
	for i, item := range controller.SplitList(list) {
		text, variable, found := strings.Cut(item, ":")
		pattern, err := model.ParsePattern(text)
		switch {
		case err != nil:
			return nil, invalid.Setting(setting, watchHint, "item %d: %v", i+1, err)
		case !found || model.CheckName(strings.ReplaceAll(variable, "*", "x")) != nil:
			return nil, invalid.Setting(setting, watchHint, "item %d names no variable after %s", i+1, pattern)
		}
		w := watch{pattern: pattern, variable: variable}
		if !strings.Contains(item, "*") {
			w.exact = model.Address{Path: pattern.Prefix(), Name: variable}
		}
		watches = append(watches, w)
	}
	return watches, nil
}

// leavesOut reports whether the setting except selects a variable.
func (s *spec) leavesOut(at model.Address) bool {
	return slices.ContainsFunc(s.except, func(w watch) bool { return w.names(at.Name) && w.pattern.Matches(at.Path) })
}

// parseVariables reads the settings of a definition on variables.
func (s *spec) parseVariables(get func(string) model.Value) (err error) {
	if s.watches, err = parseWatches(settingWatch, get(settingWatch).Text()); err != nil {
		return err
	}
	if n := len(s.watches); n == 0 || n > maxWatches {
		return invalid.Setting(settingWatch, watchHint, "it has %d items, and needs 1 to %d", n, maxWatches)
	}
	if s.except, err = parseWatches(settingExcept, get(settingExcept).Text()); err != nil {
		return err
	}
	if n := len(s.except); n > maxExceptions {
		return invalid.Setting(settingExcept, "use patterns", "it has %d items; the limit is %d", n, maxExceptions)
	}

	if get(settingWhen).Equal(builtin.Definitions[s.builtin][settingWhen]) {
		s.kinds = builtin.Kinds[s.builtin]
	}
	s.expectsNull = strings.Contains(get(settingWhen).Text()+get(settingClear).Text(), "null")
	when := get(settingWhen).Text()
	usual := "{path}:{variable} is {value} {unit}"
	if when == "" && s.missingFor == 0 {
		return invalid.Setting(settingWhen, "set it like when='value > 80', or set warning_at, missing_for or unchanged_for", "the definition has no condition")
	}
	if when == "" {
		when = "false"
		usual = "no data from {path}:{variable}"
	}
	if s.when, err = condition.ParseOnValue(when); err != nil {
		return invalid.In(settingWhen, err)
	}
	if text := get(settingClear).Text(); text != "" {
		if s.clear, err = condition.ParseOnValue(text); err != nil {
			return invalid.In(settingClear, err)
		}
	}
	for _, c := range []*condition.OnValue{s.when, s.clear} {
		if c != nil {
			s.everySample = s.everySample || c.Previous
			s.periodic = s.periodic || c.Clock || len(c.Vars) > 0
		}
	}

	s.message, err = template.Parse(cmp.Or(secrettext.Masked(get(settingMessage).Text()), usual), variableNames)
	return invalid.In(settingMessage, err)
}

// parseQuery reads the settings of a definition on a PromQL query.
func (s *spec) parseQuery(get func(string) model.Value) (err error) {
	otherInput := get(settingWatch).Text() != "" || get(settingLog).Text() != ""
	otherOptions := s.missingFor != 0 || s.rootCause || !s.mounted
	if otherInput || otherOptions {
		return invalid.Setting(series.SettingQuery, "use absent() and the label node", "a query cannot be combined with watch, log, missing_for, root_cause or mounted=false")
	}
	for name, into := range map[string]**condition.OnValue{settingWhen: &s.when, settingClear: &s.clear} {
		if text := get(name).Text(); text != "" {
			if *into, err = condition.ParseOnValue(text); err != nil {
				return invalid.In(name, err)
			}
		}
	}

	if s.rule, err = series.NewRule(get, s.when, s.clear); err != nil {
		return err
	}
	s.policy.Sampled = s.rule.Alerting != nil
	s.ownMessage = get(settingMessage).Text() != ""
	s.message, err = template.Parse(cmp.Or(secrettext.Masked(get(settingMessage).Text()), s.rule.Message()), series.Placeholders)
	return invalid.In(settingMessage, err)
}

// parseEvents reads the settings of a definition on events.
func (s *spec) parseEvents(get func(string) model.Value) (err error) {
	s.onEvents = true
	if s.log, err = model.ParseLog(get(settingLog).Text()); err != nil {
		return invalid.In(settingLog, err)
	}
	for _, name := range []string{"delay", "clear_delay", "missing_for"} {
		if get(name).Bits() != 0 {
			return invalid.Setting(name, "to count events or to notice missing ones, use a rule with log=alert", "this setting applies to variables only")
		}
	}
	if get(settingWhen).Text() == "" && get(settingText).Text() == "" {
		return invalid.Setting(settingWhen, `set it like when='name == "incident"'`, "the definition has no condition")
	}

	if s.words, err = eventlog.ParseWords(get(settingText).Text()); err != nil {
		return invalid.In(settingText, err)
	}
	if s.whenEvent, err = condition.Optional(get(settingWhen).Text()); err != nil {
		return invalid.In(settingWhen, err)
	}
	if s.clearEvent, err = condition.Optional(get(settingClear).Text()); err != nil {
		return invalid.In(settingClear, err)
	}

	s.by = controller.SplitList(get("by").Text())
	for i, part := range s.by {
		if !template.Known(part, eventNames) {
			return invalid.Setting("by", "use path, source, name, message, node or fields.NAME", "item %d, %.64q, is not a part of an event", i+1, part)
		}
	}

	s.ownMessage = get(settingMessage).Text() != ""
	s.message, err = template.Parse(cmp.Or(secrettext.Masked(get(settingMessage).Text()), "{message}"), eventNames)
	return invalid.In(settingMessage, err)
}

// actionSettings maps the settings for corrective actions to the transitions that trigger them.
var actionSettings = [][2]string{{"on_raise", lifecycle.Raised}, {"on_clear", lifecycle.Cleared}, {"on_escalate", lifecycle.Escalated}}

func (s *spec) parseActions(get func(string) model.Value) error {
	s.actionLimit = int(get("action_limit").Int64())
	s.actionWindow = get("action_window").Duration()
	if s.actionLimit < 1 || s.actionLimit > maxActions {
		return invalid.Setting("action_limit", "use 1 to 10000", "the limit is out of range")
	}
	if s.actionWindow < time.Second {
		return invalid.Setting("action_window", "use at least 1s", "the period is too short")
	}
	s.actions = map[string]*corrective.Action{}
	for _, pair := range actionSettings {
		if text := get(pair[0]).Text(); text != "" {
			action, err := corrective.Parse(text)
			if err != nil {
				return invalid.In(pair[0], err)
			}
			s.actions[pair[1]] = action
		}
	}
	return nil
}

// authorSettings lists the settings that decide what a definition reads or does. A user who changes
// one becomes its author.
var authorSettings = []string{series.SettingQuery, series.SettingLabels, series.SettingAnnotations, series.SettingOffset, settingWatch, settingExcept, settingLog, settingWhen, settingText, settingClear, settingWarningAt, settingCriticalAt, settingHysteresis, settingDirection, settingUnchangedFor, settingMessage, "by", "mounted", "on_raise", "on_clear", "on_escalate"}

// changesAuthor reports whether setting these values makes a user the author. With corrective
// actions, anything but disabling does: any setting could make an action run.
func changesAuthor(changed []model.Argument, get func(string) model.Value) bool {
	acts := slices.ContainsFunc(actionSettings, func(pair [2]string) bool { return get(pair[0]).Text() != "" })
	return slices.ContainsFunc(changed, func(a model.Argument) bool {
		disables := a.Name == settingEnabled && !get(settingEnabled).Bool()
		return slices.Contains(authorSettings, a.Name) || acts && !disables
	})
}
