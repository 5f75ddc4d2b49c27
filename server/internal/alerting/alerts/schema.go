package alerts

import (
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/replay"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/runas"
)

// Kinds of contexts.
const (
	KindDefinition  = access.KindAlert
	KindOpen        = access.KindOpenAlert
	KindMaintenance = access.KindMaintenance
)

// Root is the folder of the built-in definitions, and the usual place for others.
var Root = model.MustPath("/alerts")

// deviceDownPath is the built-in definition that reports devices that are down.
var deviceDownPath = model.MustPath("/alerts/device-down")

// Settings that the code refers to in several places.
const (
	settingEnabled     = "enabled"
	settingWatch       = "watch"
	settingLog         = "log"
	settingWhen        = "when"
	settingClear       = "clear"
	settingExcept      = "except"
	settingText        = "text"
	settingMessage     = "message"
	settingSeverity    = "severity"
	settingDescription = "description"
	settingRunbook     = "runbook"
	settingAuthor      = runas.SettingAuthor
	settingPrincipal   = runas.SettingPrincipal
	settingBuiltin     = "builtin"
	settingReportBlind = "report_blind"
)

// Variables of a definition.
const (
	variableWatched = iota
	variableProblem
	variableWarning
	variableProblemAt
)

// severityOfEvent as a definition's severity takes that of the event.
const severityOfEvent = "event"

var definitionSchema = model.Schema{
	Kind: KindDefinition, Description: "Defines when to raise an alert. Its open alerts are below it.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its alerts are no longer raised",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Summaries: []string{"watched"}, Quoting: []string{"test"}, Alerting: true, Carried: true,
		Watches: true,
	},
	Form: model.Form{
		{Setting: "watch", Basic: true, Syntax: model.SyntaxVariables, List: true, Example: "/devices/*:temperature"},
		{Setting: "warning_at", Basic: true, Example: "80"},
		{Setting: "critical_at", Basic: true, Example: "90"},
		{Setting: "direction", Basic: true, Choices: []string{"above", "below"}},
		{Setting: "when", Basic: true, Syntax: model.SyntaxCode, Example: "value > 80"},
		{Setting: "severity", Basic: true, Choices: []string{"debug", "info", "notice", "warning", "error", "critical", "event"}},
		{Setting: "message", Basic: true},
		{Setting: "except", Syntax: model.SyntaxVariables, List: true},
		{Setting: "missing_for", Example: "1h"},
		{Setting: "unchanged_for", Example: "6h"},
		{Setting: "notify_again_after", Example: "20h"},
		{Setting: "query", Syntax: model.SyntaxCode},
		{Setting: "clear", Syntax: model.SyntaxCode, Example: "value < 75"},
		{Setting: "log", Choices: []string{"event", "alert"}},
		{Setting: "text", Example: `"link down"`},
		{Setting: "by", Choices: []string{"path", "source", "name", "message", "node"}, Open: true, List: true},
		{Setting: "on_raise", Syntax: model.SyntaxCode},
		{Setting: "on_clear", Syntax: model.SyntaxCode},
		{Setting: "on_escalate", Syntax: model.SyntaxCode},
		{Setting: "builtin", Internal: true},
	},
	Settings: slices.Concat([]model.Setting{
		model.Option(settingEnabled, model.Plain, model.Bool(true), "False closes its alerts and raises no more."),
		model.TextOption(settingWatch, model.HoldsPathList, "The variables to watch, as PATTERN:NAME separated by commas, like /devices/*:temperature. NAME may contain *."),
		model.TextOption(settingLog, model.Plain, "Instead of watch: event or alert, the log whose events raise the alert."),
		model.TextOption(settingWhen, model.HoldsCode, "The condition in CEL that raises it, like value > 80, or on events name == \"trap\"."),
		model.TextOption(settingClear, model.HoldsCode, "The condition that clears it, like value < 75. For variables the default is the opposite of when."),
		model.Option(settingSeverity, model.Describes, model.String(model.SeverityWarning.String()), "debug, info, notice, warning, error or critical; event takes the severity of the event."),
		model.TextOption(settingMessage, model.Describes, "Its text, with {path}, {name}, {label}, {device}, {value}, {unit}, {node}, {vars.NAME}, {settings.NAME}; on events {message}, {source}, {fields.NAME}; on a query {series}, {expected}, {labels.NAME}."),
		model.TextOption(settingDescription, model.Describes, "What the alert means and what to do about it. Notifications include it."),
		model.TextOption(settingRunbook, model.Describes, "The address of instructions for the alert. Notifications include it."),
		model.Option("delay", model.Plain, model.Duration(0), "How long when must hold before the alert is raised."),
		model.Option("clear_delay", model.Plain, model.Duration(0), "How long clear must hold before the alert clears."),
		model.Option("missing_for", model.Plain, model.Duration(0), "Raises the alert when no good sample arrives for this long; 0 is off."),
		model.Option("clear_after", model.Plain, model.Duration(0), "Clears the alert this long after when last held; 0 is off."),
		model.Option("close_after", model.Plain, model.Duration(24*time.Hour), "Closes a cleared alert that nobody acknowledges after this time; 0 closes it at once."),
		model.Option("flap_count", model.Plain, model.Int64(0), "Raised this often within flap_window, it stays active until its input is stable; 0 is off."),
		model.Option("flap_window", model.Plain, model.Duration(10*time.Minute), "The period for flap_count, and how long the input must be stable."),
		model.Option("by", model.Plain, model.String("path,source"), "On events: what makes them one alert. Any of path, source, name, message, node, fields.NAME."),
		model.Option("mounted", model.Plain, model.Bool(true), "Whether it also applies to mounted contexts."),
		model.Option("local", model.Plain, model.Bool(false), "Whether its alerts are listed only on this node."),
		model.Option("root_cause", model.Plain, model.Bool(false), "Whether an alert on a link or a device suppresses the alerts behind it."),
		model.Option("escalate_after", model.Plain, model.Duration(0), "Escalates an active alert that is not acknowledged within this time; 0 is off."),
		model.TextOption("on_raise", model.HoldsPaths|model.Commands, "A corrective action: set PATH:NAME VALUE, or call PATH:FUNCTION NAME=VALUE... PATH may begin with {path}."),
		model.TextOption("on_clear", model.HoldsPaths|model.Commands, "The corrective action when it clears."),
		model.TextOption("on_escalate", model.HoldsPaths|model.Commands, "The corrective action when it is escalated."),
		model.Option("action_limit", model.Plain, model.Int64(10), "The maximum number of corrective actions within action_window."),
		model.Option("action_window", model.Plain, model.Duration(time.Hour), "The period for action_limit."),
		model.TextOption(settingBuiltin, model.Plain, "Written by the node: the name of a built-in definition."),
	}, series.Settings, runas.Settings, levelSettings, series.AlertingSettings, []model.Setting{
		model.Option(settingUnchangedFor, model.Plain, model.Duration(0), "Raises the alert when the value has not changed for this long; 0 is off. The condition then only chooses which variables are watched."),
		model.EmptyOption(settingAgainAfter, model.Plain, model.TypeDuration, "An active alert notifies again, even if acknowledged, for another value, or for the same one reported this much later; 0 is off. Without a value, it is 20h for exit codes and the states of tasks, and otherwise off."),
		model.Option(settingReportBlind, model.Safeguard, model.Bool(true), "Whether blind-limit is raised when a value that it watches becomes bad, gone or silent."),
		model.TextOption(settingText, model.Plain, "On events: words that the message must have, exactly as in a search. With it, when is optional."),
		model.TextOption(settingExcept, model.HoldsPathList, "The variables to leave out, written like watch."),
	}),
	Functions: []model.Function{replay.Function},
	Variables: []model.Variable{
		variableWatched:   {Name: "watched", Type: model.TypeInt64, Description: "How many variables it watches."},
		variableProblem:   {Name: "problem", Type: model.TypeString, Description: "Why it cannot be evaluated; empty if it can."},
		variableWarning:   {Name: "warning", Type: model.TypeString, Description: "Says so if its watch or query matches no variable, or if its sum adds up readings that share a time."},
		variableProblemAt: {Name: "problem_at", Type: model.TypeRef, Description: "The variable on which it cannot be evaluated, if there is one."},
	},
}

var openSchema = model.Schema{
	Kind: KindOpen, Description: "An alert that was raised. Use the alerts API or banyan alerts to read it and act on it.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"state"},
	},
	Settings:  []model.Setting{model.TextOption(lifecycle.SettingState, model.Plain, "Written by the node: the alert's state as JSON.")},
	Functions: actionFunctions(),
}

func actionFunctions() []model.Function {
	functions := make([]model.Function, len(lifecycle.Actions))
	for i, name := range lifecycle.Actions {
		parameters := []model.Field{
			{Name: lifecycle.ParameterID, Type: model.TypeString, Description: "The ID of the occurrence."},
			{Name: lifecycle.ParameterComment, Type: model.TypeString, Optional: true, Description: "Added to the timeline."},
			{Name: lifecycle.ParameterToken, Type: model.TypeString, Optional: true, Description: "A call with a nonce seen before is ignored."},
		}
		switch name {
		case lifecycle.Shelve:
			parameters = append(parameters, model.Field{Name: lifecycle.ParameterUntil, Type: model.TypeTime, Description: "When shelving ends."})
		case lifecycle.Assign:
			parameters = append(parameters, model.Field{Name: lifecycle.ParameterAssignee, Type: model.TypeString, Optional: true, Description: "Empty removes the assignment."})
		}
		if lifecycle.TakesStage(name) {
			parameters = append(parameters, model.Field{
				Name: lifecycle.ParameterStage, Type: model.TypeInt64, Optional: true, Description: "1 for the alert as raised, and one more each time it got worse. An earlier stage is refused.",
			})
		}
		functions[i] = model.Function{
			Name: name, Description: "The action " + name + " on one occurrence.", Right: model.RightOperate, Idempotent: true, Parameters: parameters,
		}
	}
	return functions
}
