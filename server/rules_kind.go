package server

import (
	"context"
	"time"

	"banyan/access"
	"banyan/events/rules"
	"banyan/model"
	"banyan/tree"
)

// Kinds of the place of rules, and of a rule.
const (
	KindRule = "rule"
)

// What is set for a rule.
const (
	settingWhen     = "when"
	settingPattern  = "pattern"
	settingBy       = "by"
	settingCount    = "count"
	settingDistinct = "distinct"
	settingWindow   = "window"
	settingThen     = "then"
	settingUnless   = "unless"
	settingUsual    = "usual"
	settingMessage  = "message"
	settingLate     = "late"
)

// Variables of a rule.
const (
	variableRuleState = iota
	variableRuleDetail
	variableRuleMatched
	variableRuleFound
	variableRuleNewest
	variableRuleGroups
	variableRuleLate
	variableRuleForgotten
)

const (
	ruleActive   = "active"
	ruleDisabled = "disabled"
	ruleFailed   = "failed"
	ruleStopped  = "stopped"
)

// ruleSettings may be set by administrators only: a rule sees all events of the node, and tells of them to whoever may see the rule.
var ruleSettings = []model.Setting{
	{Name: settingEnabled, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightConfigure, Description: "Whether it is applied. What it remembers is forgotten when it is not."},
	{Name: settingWhen, Type: model.TypeString, Right: model.RightAdminister, Description: "Condition in CEL of the events that count, like name == \"message\" && severity >= warning."},
	{Name: settingPattern, Type: model.TypeString, Right: model.RightAdminister,
		Description: "Regular expression that their messages match, too. Its named groups, like (?P<user>\\w+), are parts of the event for `by` and `distinct`."},
	{Name: settingBy, Type: model.TypeString, Right: model.RightAdminister,
		Description: "What events have in common that belong together: source, name, path, node, groups of the pattern or names of fields, separated by commas; empty is all together."},
	{Name: settingCount, Type: model.TypeInt64, Default: model.Int64(1), Right: model.RightAdminister, Description: "How many there have to be, 1 to 10000."},
	{Name: settingDistinct, Type: model.TypeString, Right: model.RightAdminister, Description: "A part, as for `by`, of which there have to be `count` different ones, 256 at most."},
	{Name: settingWindow, Type: model.TypeDuration, Default: model.Duration(time.Minute), Right: model.RightAdminister,
		Description: "Within which time, 1s to 744h. After that time without another one what was found is over."},
	{Name: settingThen, Type: model.TypeString, Right: model.RightAdminister, Description: "Condition of an event that has to follow within the window, with the same `by`."},
	{Name: settingUnless, Type: model.TypeString, Right: model.RightAdminister, Description: "Condition of an event that must not follow within the window, with the same `by`."},
	{Name: settingUsual, Type: model.TypeFloat64, Default: model.Float64(0), Right: model.RightAdminister,
		Description: "So many times as many in a window as usual, and `count` at least; what is usual is learnt from 5 to 24 windows. 0 compares with nothing."},
	{Name: settingSeverity, Type: model.TypeString, Default: model.String(model.SeverityWarning.String()), Right: model.RightAdminister,
		Description: "How much it matters: debug, info, notice, warning, error, critical."},
	{Name: settingMessage, Type: model.TypeString, Right: model.RightAdminister, Description: "What is said of it; {count}, {window} and the names in `by` stand for what they are."},
	{Name: settingLog, Type: model.TypeString, Default: model.String(model.LogEvent.String()), Right: model.RightAdminister,
		Description: "Where it is told: event, or alert for what somebody must look at, which other rules do not see."},
	{Name: settingLate, Type: model.TypeString, Default: model.String(lateTell), Right: model.RightAdminister,
		Description: "What is done about events that come more than 5 s after another node had them: tell what is found with them once they are here, or ignore them."},
}

var rulesSchema = model.Schema{
	Kind: KindRules, Description: "The rules by which this node finds in events what they mean together.", Functions: []model.Function{rulesFunction, tryFunction, tryProcessorFunction},
}

var ruleSchema = model.Schema{
	Kind: KindRule, Description: "Finds in the events of this node what they mean together, and tells it as an event of its own.",
	Settings: ruleSettings,
	Variables: []model.Variable{
		variableRuleState:     {Name: "state", Type: model.TypeString, Description: "active, disabled, stopped since it takes too long or remembers too much, or failed."},
		variableRuleDetail:    {Name: "detail", Type: model.TypeString, Description: "Why it was stopped, or has failed."},
		variableRuleMatched:   {Name: "matched", Type: model.TypeInt64, Description: "How many events have counted since it was set."},
		variableRuleFound:     {Name: "found", Type: model.TypeInt64, Description: "How often it has found something."},
		variableRuleNewest:    {Name: "newest", Type: model.TypeTime, Description: "When it did so last."},
		variableRuleGroups:    {Name: "groups", Type: model.TypeInt64, Description: "How many groups of events it remembers: one for each different `by`."},
		variableRuleLate:      {Name: "late_events", Type: model.TypeInt64, Description: "How many events came more than 5 s after they were kept elsewhere."},
		variableRuleForgotten: {Name: "forgotten", Type: model.TypeInt64, Description: "How many groups were forgotten since there were more than 100000."},
	},
	Functions: []model.Function{behindFunction},
}

// ruleOf is the rule that settings describe, and the log into which it tells.
func ruleOf(id model.ContextID, setting func(string) model.Value) (rule rules.Rule, to model.Log, err error) {
	rule = rules.Rule{
		ID: id, When: setting(settingWhen).Text(), Pattern: setting(settingPattern).Text(), By: splitList(setting(settingBy).Text()), Count: int(setting(settingCount).Int64()),
		Distinct: setting(settingDistinct).Text(), Window: setting(settingWindow).Duration(), Then: setting(settingThen).Text(), Unless: setting(settingUnless).Text(),
		Usual: setting(settingUsual).Float64(), Message: setting(settingMessage).Text(),
	}
	if rule.When == "" {
		return rule, 0, &model.Error{Kind: model.KindInvalid, Detail: "a rule has to say which events count", Remedy: `set when, like when='name == "trap" && severity >= warning'`}
	}
	if rule.Severity, err = model.ParseSeverity(setting(settingSeverity).Text()); err != nil {
		return rule, 0, err
	}
	if late := setting(settingLate).Text(); late != "" && late != lateTell && late != lateIgnore {
		return rule, 0, &model.Error{Kind: model.KindInvalid, Detail: "nothing is known of " + late + " for late events", Remedy: "use tell or ignore"}
	}
	if to, err = model.ParseLog(setting(settingLog).Text()); err != nil {
		return rule, 0, err
	}
	return rule, to, rule.Check()
}

// RuleSchema is what a rule, a processor or a search has; nil for what is none of them.
func RuleSchema(kind string) *model.Schema {
	return map[string]*model.Schema{KindRule: &ruleSchema, KindProcessor: &processorSchema, KindSearch: &searchSchema}[kind]
}

// CheckRule says what is wrong with a rule, a processor or a search whose settings these are, each of its type. What is not given has its default.
func CheckRule(kind string, given map[string]model.Value) error {
	setting := func(name string) model.Value {
		if v, is := given[name]; is {
			return v
		}
		schema := RuleSchema(kind)
		return schema.Settings[schema.SettingIndex(name)].Default
	}
	switch kind {
	case KindProcessor:
		return checkProcessor(tree.New(tree.Config{}), setting)
	case KindSearch:
		return checkSearch(setting)
	}
	_, _, err := ruleOf(model.ContextID{}, setting)
	return err
}

// ruleControl is the controller of rules and of their place.
type ruleControl struct {
	passive
	node *Correlation
}

// Check refuses a rule that cannot be applied.
func (ruleControl) Check(_ context.Context, p *Proposal) error {
	if p.Op == OpRemove || p.Schema.Kind == KindRules {
		return nil
	}
	if err := belowRules(p); err != nil {
		return err
	}
	_, _, err := ruleOf(model.ContextID{}, p.After)
	return err
}

func belowRules(p *Proposal) error {
	if p.Op == OpCreate && !rulesPath.Contains(p.Path) {
		return &model.Error{Kind: model.KindInvalid, Detail: "rules and processors are below " + rulesPath.String(), Remedy: "choose a path like /rules/" + p.Path.Base()}
	}
	return nil
}

// Call runs a function of a rule.
func (c ruleControl) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	switch function {
	case functionBehind:
		return c.node.behind(ctx, at, argumentsOf(arguments), by)
	case functionRules:
		return c.node.listRules(by), nil
	case functionTry:
		return c.node.tryRule(ctx, argumentsOf(arguments))
	case functionTryProcessor:
		return c.node.tryProcessor(ctx, argumentsOf(arguments))
	}
	return nil, model.Errorf(model.KindUnsupported, "a rule has no function %s", function)
}
