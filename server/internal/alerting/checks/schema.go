package checks

import (
	"slices"

	"banyan/access"
	"banyan/model"
)

// Kinds of contexts.
const (
	Kind         = access.KindChecks
	KindOverride = access.KindOverride
)

// Label is that of the context at Path.
const Label = "Checks"

var (
	// Path is where a node has its switch for checks, their functions, and below it the overrides.
	Path = model.MustPath("/checks")
	// DefinitionPath is where a node has the alert definition that holds the alerts of checks.
	DefinitionPath = model.MustPath("/alerts/checks")
	// sparePath is used on an upgraded node that has something else at Path.
	sparePath = model.MustPath("/device-checks")
)

// SettingNotify is the switch of the context at Path.
const SettingNotify = "notify"

// Settings, which are also parameters of the function set.
const (
	settingCheck      = "check"
	settingTarget     = "target"
	settingTags       = "tags"
	settingName       = "name"
	settingAlias      = "alias"
	settingNeighbour  = "neighbour"
	settingSeverity   = "severity"
	settingWarning    = "warning"
	settingCritical   = "critical"
	settingHysteresis = "hysteresis"
	settingDelay      = "delay"
	settingEnabled    = "enabled"
)

const (
	functionList   = "list"
	functionSet    = "set"
	functionUnset  = "unset"
	functionAccept = "accept"
	parameterPath  = "path"
)

// FunctionCoverage is the function with which a node asks one below it for its part of a coverage
// report. It belongs to this context because a right on devices with "related" includes this
// context.
const FunctionCoverage = "coverage"

// parameters are the settings of an override that change a check.
var parameters = []model.Setting{
	model.EmptyOption(settingWarning, model.Plain, model.TypeFloat64, "The threshold of the warning level, in the unit of the check."),
	model.EmptyOption(settingCritical, model.Plain, model.TypeFloat64, "The threshold of the critical level, in the unit of the check."),
	model.EmptyOption(settingHysteresis, model.Plain, model.TypeFloat64, "How far the value must return past a threshold to leave its level."),
	model.EmptyOption(settingDelay, model.Plain, model.TypeDuration, "How long a level must hold before it counts."),
	model.EmptyOption(settingEnabled, model.Plain, model.TypeBool, "False withdraws the alerts of the check and raises no more."),
	model.TextOption(settingSeverity, model.Plain, "The severity of its alerts at any level, such as info or critical."),
}

// patternSettings are the settings of an override that select rows, in the order of selectors.
var patternSettings = []model.Setting{
	model.TextOption(settingName, model.Plain, "Only rows whose name matches, like Te*,Po*. A pattern has * and ?, ignores case, and excludes if it begins with !."),
	model.TextOption(settingAlias, model.Plain, "Only ports whose alias, the description set on the device, matches, like *uplink*."),
	model.TextOption(settingNeighbour, model.Plain, "Only ports whose latest LLDP or CDP neighbour has a matching name, like core-*."),
}

var overrideSchema = model.Schema{
	Kind: KindOverride, Description: "Changes a check for a row, a device, a folder or the devices with some tags. A setting without a value changes nothing.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its check goes back to its usual limits",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Carried: true,
	},
	Form: model.Form{
		{Setting: "check", Basic: true, Syntax: model.SyntaxCheck, Example: "temperature"},
		{Setting: "target", Basic: true, Syntax: model.SyntaxPath},
		{Setting: "warning", Basic: true, Example: "60"},
		{Setting: "critical", Basic: true},
		{Setting: "enabled", Basic: true},
		{Setting: "severity", Choices: model.SeverityNames()},
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption(settingCheck, model.Plain, "The name of the check, such as temperature."),
		model.EmptyOption(settingTarget, model.Plain, model.TypeRef, "The row, device or folder to which it applies. Without it, all devices of the node."),
		model.TextOption(settingTags, model.Plain, "Applies it only where the tags match, like role=access."),
	}, parameters, patternSettings),
}

var selection = []model.Field{
	{Name: parameterPath, Type: model.TypeRef, Optional: true, Description: "A row, a device or a folder. The default is all devices of the node."},
	{Name: settingTags, Type: model.TypeString, Optional: true, Description: "Only where the tags match, like role=access."},
	{Name: settingCheck, Type: model.TypeString, Description: "The name of the check."},
}

func setParameters() []model.Field {
	fields := append([]model.Field{}, selection...)
	for _, p := range parameters {
		fields = append(fields, model.Field{Name: p.Name, Type: model.TypeString, Optional: true, Description: p.Description + " The text default takes it back."})
	}
	return withPatterns(fields)
}

func withPatterns(fields []model.Field) []model.Field {
	for _, p := range patternSettings {
		fields = append(slices.Clip(fields), model.Field{Name: p.Name, Type: p.Type, Optional: true, Description: p.Description})
	}
	return fields
}

var overrideResult = []model.Field{{Name: "override", Type: model.TypeRef, Description: "The context that stores the override."}}

// Schema is that of the context at Path.
var Schema = model.Schema{
	Kind: Kind, Description: "The checks that come with the devices of this node. Overrides are below it.",
	Traits:   model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed},
	Settings: []model.Setting{model.Option(SettingNotify, model.Safeguard, model.Bool(true), "Whether the alerts of checks are notified."), drillSetting},
	Functions: []model.Function{
		{
			Name: functionList, Right: model.RightView, Idempotent: true, Description: "Lists checks with their states and thresholds.",
			Parameters: []model.Field{
				selection[0], {Name: "offset", Type: model.TypeInt64, Optional: true, Description: "The result next of the previous page."},
				{Name: "problems", Type: model.TypeBool, Optional: true, Description: "Only the states warning, critical and unknown."},
			},
			Results: []model.Field{
				{Name: "checks", Type: model.TypeTable, Description: "One row for each check of each row or device, in path order."},
				{Name: "next", Type: model.TypeInt64, Description: "The offset of the next page, or 0 after the last."},
				{Name: "unwatched", Type: model.TypeString, Description: "For a device: the classes of parts, such as fans, for which it has no check."},
			},
		},
		{Name: functionSet, Right: model.RightConfigure, Idempotent: true, Description: "Creates or changes an override.", Parameters: setParameters(), Results: overrideResult},
		{Name: functionUnset, Right: model.RightConfigure, Description: "Removes an override.", Parameters: withPatterns(selection), Results: overrideResult},
		{
			Name: functionAccept, Right: model.RightOperate, Idempotent: true,
			Parameters:  []model.Field{selection[0], {Name: "dry_run", Type: model.TypeBool, Optional: true, Description: "Only says what would be accepted."}},
			Description: "Takes the present state as the expected one: a port that is down or slower, or a part that is lost. Their alerts end.",
			Results: []model.Field{
				{Name: "accepted", Type: model.TypeInt64, Description: "How many parts are no longer expected to be in use."},
				{Name: "unknown", Type: model.TypeInt64, Description: "How many were left as they are, because they have no good value now."},
				{Name: "parts", Type: model.TypeTable, Description: "The paths of the first 2,000 of the accepted parts."},
			},
		},
		drillFunction,
		{
			Name: FunctionCoverage, Right: model.RightView, Idempotent: true,
			Description: "Gives the node above this node's part of a coverage report. To read one, use banyan coverage.",
			Parameters:  []model.Field{{Name: parameterPath, Type: model.TypeRef, Optional: true, Description: "Only the sites and devices at or below it."}},
			Results:     []model.Field{{Name: "facts", Type: model.TypeBytes, Description: "In a format that only nodes read."}},
		},
		importHandlingFunction,
		exportFunction,
		importFunction,
		replayFunction,
		exportKeysFunction,
		importKeysFunction,
	},
}
