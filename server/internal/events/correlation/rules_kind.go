package correlation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/rules"
	"banyan/server/internal/events/search"
	"banyan/tree"
)

// KindRule is the kind of a correlation rule.
const (
	KindRule = access.KindRule
)

// Settings of a rule.
const (
	SettingWhen     = "when"
	SettingPattern  = "pattern"
	settingBy       = "by"
	SettingCount    = "count"
	settingDistinct = "distinct"
	settingWindow   = "window"
	settingThen     = "then"
	settingUnless   = "unless"
	settingUsual    = "usual"
	settingMessage  = "message"
	SettingLate     = "late"
)

// Variables of a rule.
const (
	variableRuleState = iota
	variableRuleDetail
	VariableRuleMatched
	variableRuleFound
	variableRuleNewest
	variableRuleGroups
	variableRuleLate
	variableRuleForgotten
)

// States of a rule or processor.
const (
	RuleActive   = "active"
	ruleDisabled = "disabled"
	ruleFailed   = "failed"
	RuleStopped  = "stopped"
)

// ruleSettings require the administer right, except for enabled: a rule sees all of the node's
// events, and its findings reveal them to anyone who may view the rule.
var ruleSettings = []model.Setting{
	model.Option(auth.SettingEnabled, model.Plain, model.Bool(true), "Whether the rule is active. Disabling it discards its state."),
	model.TextOption(SettingWhen, model.HoldsCode, "CEL condition that selects the events to count, such as name == \"message\" && severity >= warning.").ForAdministrators(),
	model.TextOption(SettingPattern, model.Plain,
		"Regular expression that the message must also match. Its named groups, such as (?P<user>\\w+), can be used in `by` and `distinct`.").ForAdministrators(),
	model.TextOption(settingBy, model.Plain,
		"What to group events by: source, name, path, node, groups of the pattern or field names, separated by commas. Empty means one group.").ForAdministrators(),
	model.Option(SettingCount, model.Plain, model.Int64(1), "Number of events needed within the window, 1 to 10000.").ForAdministrators(),
	model.TextOption(settingDistinct, model.Plain, "Count distinct values of this attribute (as in `by`) instead of events. `count` can then be at most 256.").ForAdministrators(),
	model.Option(settingWindow, model.Plain, model.Duration(time.Minute), "Time window, 1s to 744h. A finding ends after this long without a matching event.").ForAdministrators(),
	model.TextOption(settingThen, model.HoldsCode, "Condition of an event that must follow within the window, in the same group.").ForAdministrators(),
	model.TextOption(settingUnless, model.HoldsCode, "Condition of an expected event. The rule fires if none follows within the window, in the same group.").ForAdministrators(),
	model.Option(settingUsual, model.Plain, model.Float64(0),
		"Fire when a window has this many times the usual number of events, and at least `count`. The usual number is learned over 5 to 24 windows. 0 turns this off.").ForAdministrators(),
	model.Option(search.SettingSeverity, model.Plain, model.String(model.SeverityWarning.String()), "Severity of the findings: debug, info, notice, warning, error, critical.").ForAdministrators(),
	model.TextOption(settingMessage, model.Plain, "Message of the findings. It can use the placeholders {count}, {window} and the names in `by`.").ForAdministrators(),
	model.Option(search.SettingLog, model.Plain, model.String(model.LogEvent.String()),
		"The log for findings: event, or alert for those that need attention. Other rules do not see the alert log.").ForAdministrators(),
	model.Option(SettingLate, model.Plain, model.String(lateTell),
		"What to do with events that arrive from another node more than 5 s late: tell (re-evaluate, and report or correct findings) or ignore.").ForAdministrators(),
}

// RulesSchema is the schema of /rules.
var RulesSchema = model.Schema{
	Kind: controller.KindRules, Description: "This node's correlation rules and event processors.", Functions: []model.Function{rulesFunction, tryFunction, tryProcessorFunction},
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed},
}

var ruleSchema = model.Schema{
	Kind: KindRule, Description: "Correlates this node's events, and reports each finding as a new event.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "its alerts are no longer raised",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"behind"}, Alerting: true,
	},
	Form:     ruleForm,
	Settings: ruleSettings,
	Variables: []model.Variable{
		variableRuleState:     {Name: "state", Type: model.TypeString, Description: "active, disabled, stopped (too slow or too much memory) or failed."},
		variableRuleDetail:    {Name: "detail", Type: model.TypeString, Description: "Why the rule was stopped or failed."},
		VariableRuleMatched:   {Name: "matched", Type: model.TypeInt64, Description: "Events matched since the rule was last changed."},
		variableRuleFound:     {Name: "found", Type: model.TypeInt64, Description: "Number of findings."},
		variableRuleNewest:    {Name: "newest", Type: model.TypeTime, Description: "Time of the latest finding."},
		variableRuleGroups:    {Name: "groups", Type: model.TypeInt64, Description: "Number of groups being tracked, one for each value of `by`."},
		variableRuleLate:      {Name: "late_events", Type: model.TypeInt64, Description: "Events that arrived more than 5 s after another node stored them."},
		variableRuleForgotten: {Name: "forgotten", Type: model.TypeInt64, Description: "Groups evicted because there were more than 100000."},
	},
	Functions: []model.Function{behindFunction},
}

// RuleOf builds a rule from settings, and returns it with the log for its findings.
func RuleOf(id model.ContextID, setting func(string) model.Value) (rule rules.Rule, to model.Log, err error) {
	rule = rules.Rule{
		ID: id, When: setting(SettingWhen).Text(), Pattern: setting(SettingPattern).Text(), By: controller.SplitList(setting(settingBy).Text()), Count: int(setting(SettingCount).Int64()),
		Distinct: setting(settingDistinct).Text(), Window: setting(settingWindow).Duration(), Then: setting(settingThen).Text(), Unless: setting(settingUnless).Text(),
		Usual: setting(settingUsual).Float64(), Message: setting(settingMessage).Text(),
	}
	if rule.When == "" {
		return rule, 0, &model.Error{Kind: model.KindInvalid, Detail: "a rule needs a condition that selects its events", Remedy: `set when, like when='name == "trap" && severity >= warning'`}
	}
	if rule.Severity, err = model.ParseSeverity(setting(search.SettingSeverity).Text()); err != nil {
		return rule, 0, err
	}
	if late := setting(SettingLate).Text(); late != "" && late != lateTell && late != LateIgnore {
		return rule, 0, &model.Error{Kind: model.KindInvalid, Detail: "unknown value " + late + " for late events", Remedy: "use tell or ignore"}
	}
	if to, err = model.ParseLog(setting(search.SettingLog).Text()); err != nil {
		return rule, 0, err
	}
	return rule, to, rule.Check()
}

// RuleSchema returns the schema of a rule, processor or search, or nil for any other kind.
func RuleSchema(kind string) *model.Schema {
	return map[string]*model.Schema{KindRule: &ruleSchema, KindProcessor: &processorSchema, search.KindSearch: &search.SearchSchema}[kind]
}

// CheckRule validates the settings of a rule, processor or search. The values must have the
// declared types, and omitted ones take their defaults.
func CheckRule(kind string, args map[string]model.Value) error {
	setting := func(name string) model.Value {
		if v, ok := args[name]; ok {
			return v
		}
		schema := RuleSchema(kind)
		return schema.Settings[schema.SettingIndex(name)].Default
	}
	switch kind {
	case KindProcessor:
		return checkProcessor(tree.New(tree.Config{}), setting)
	case search.KindSearch:
		return search.CheckSearch(setting)
	}
	_, _, err := RuleOf(model.ContextID{}, setting)
	return err
}

// ruleControl is the controller of rules and of /rules.
type ruleControl struct {
	controller.Passive
	node *Correlation
}

// Check refuses an invalid rule.
func (ruleControl) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove || p.Schema.Kind == controller.KindRules {
		return nil
	}
	if err := cmp.Or(checkBelowRules(p), checkSeesAllEvents(p)); err != nil {
		return err
	}
	_, _, err := RuleOf(model.ContextID{}, p.After)
	return err
}

func checkBelowRules(p *controller.Proposal) error {
	if p.Op == controller.OpCreate && !controller.RulesPath.Contains(p.Path) {
		return &model.Error{Kind: model.KindInvalid, Detail: "rules and processors must be below " + controller.RulesPath.String(), Remedy: "choose a path like /rules/" + p.Path.Base()}
	}
	return nil
}

// checkSeesAllEvents refuses the settings of a rule from a user who does not see all
// events. Switching it on or off reveals nothing, and is allowed.
func checkSeesAllEvents(p *controller.Proposal) error {
	if !slices.ContainsFunc(p.Settings, func(s model.Argument) bool {
		return s.Name != auth.SettingEnabled && p.Schema.SettingIndex(s.Name) >= 0
	}) {
		return nil
	}
	return requireViewAll(p.Rights, p.By, p.Schema.Kind)
}

func requireViewAll(d *access.Decider, who access.Principal, what string) error {
	if d.Covers(who, model.Everything, model.RightView) {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Detail: "a " + what + " reads all events of this node, so it needs view on /**",
		Remedy: "an alert definition on events reads only those that you may see",
	}
}

// Call runs a function of a rule.
func (c ruleControl) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	if function == FunctionTry || function == FunctionTryProcessor {
		if err := requireViewAll(c.node.Router.Decider(), by, "dry run"); err != nil {
			return nil, err
		}
	}

	switch function {
	case FunctionBehind:
		return c.node.listCauses(ctx, at, controller.ArgumentsOf(arguments), by)
	case FunctionRules:
		return c.node.listRules(by), nil
	case FunctionTry:
		return c.node.dryRunRule(ctx, controller.ArgumentsOf(arguments))
	case FunctionTryProcessor:
		return c.node.dryRunProcessor(ctx, controller.ArgumentsOf(arguments))
	}
	return nil, model.Errorf(model.KindUnsupported, "a rule has no function %s", function)
}
