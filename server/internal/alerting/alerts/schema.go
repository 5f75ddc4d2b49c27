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

func setting(name string, t model.Type, usual model.Value, description string) model.Setting {
	return model.Setting{Name: name, Type: t, Default: usual, Right: model.RightConfigure, Description: description}
}

func text(name, description string) model.Setting {
	return setting(name, model.TypeString, model.Value{}, description)
}

func duration(name string, usual time.Duration, description string) model.Setting {
	return setting(name, model.TypeDuration, model.Duration(usual), description)
}

func flag(name string, usual bool, description string) model.Setting {
	return setting(name, model.TypeBool, model.Bool(usual), description)
}

var definitionSchema = model.Schema{
	Kind: KindDefinition, Description: "Defines when to raise an alert. Its open alerts are below it.",
	Form: definitionForm,
	Settings: slices.Concat([]model.Setting{
		flag(settingEnabled, true, "False closes its alerts and raises no more."),
		text(settingWatch, "The variables to watch, as PATTERN:NAME separated by commas, like /devices/*:temperature. NAME may contain *."),
		text(settingLog, "Instead of watch: event or alert, the log whose events raise the alert."),
		text(settingWhen, "The condition in CEL that raises it, like value > 80, or on events name == \"trap\"."),
		text(settingClear, "The condition that clears it, like value < 75. For variables the default is the opposite of when."),
		setting(settingSeverity, model.TypeString, model.String(model.SeverityWarning.String()),
			"debug, info, notice, warning, error or critical; event takes the severity of the event."),
		text(settingMessage, "Its text, with {path}, {name}, {label}, {device}, {value}, {unit}, {node}, {vars.NAME}, {settings.NAME}; on events {message}, {source}, {fields.NAME}; on a query {series}, {expected}, {labels.NAME}."),
		text(settingDescription, "What the alert means and what to do about it. Notifications include it."),
		text(settingRunbook, "The address of instructions for the alert. Notifications include it."),
		duration("delay", 0, "How long when must hold before the alert is raised."),
		duration("clear_delay", 0, "How long clear must hold before the alert clears."),
		duration("missing_for", 0, "Raises the alert when no good sample arrives for this long; 0 is off."),
		duration("clear_after", 0, "Clears the alert this long after when last held; 0 is off."),
		duration("close_after", 24*time.Hour, "Closes a cleared alert that nobody acknowledges after this time; 0 closes it at once."),
		setting("flap_count", model.TypeInt64, model.Int64(0), "Raised this often within flap_window, it stays active until its input is stable; 0 is off."),
		duration("flap_window", 10*time.Minute, "The period for flap_count, and how long the input must be stable."),
		setting("by", model.TypeString, model.String("path,source"), "On events: what makes them one alert. Any of path, source, name, message, node, fields.NAME."),
		flag("mounted", true, "Whether it also applies to mounted contexts."),
		flag("local", false, "Whether its alerts are listed only on this node."),
		flag("root_cause", false, "Whether an alert on a link or a device suppresses the alerts behind it."),
		duration("escalate_after", 0, "Escalates an active alert that is not acknowledged within this time; 0 is off."),
		text("on_raise", "A corrective action: set PATH:NAME VALUE, or call PATH:FUNCTION NAME=VALUE... PATH may begin with {path}."),
		text("on_clear", "The corrective action when it clears."),
		text("on_escalate", "The corrective action when it is escalated."),
		setting("action_limit", model.TypeInt64, model.Int64(10), "The maximum number of corrective actions within action_window."),
		duration("action_window", time.Hour, "The period for action_limit."),
		text(settingBuiltin, "Written by the node: the name of a built-in definition."),
	}, series.Settings, runas.Settings, levelSettings, series.AlertingSettings, []model.Setting{
		duration(settingUnchangedFor, 0, "Raises the alert when the value has not changed for this long; 0 is off. The condition then only chooses which variables are watched."),
		setting(settingAgainAfter, model.TypeDuration, model.Value{}, "An active alert notifies again, even if acknowledged, for another value, or for the same one reported this much later; 0 is off. Without a value, it is 20h for exit codes and the states of tasks, and otherwise off."),
		flag(settingReportBlind, true, "Whether blind-limit is raised when a value that it watches becomes bad, gone or silent."),
		text(settingText, "On events: words that the message must have, exactly as in a search. With it, when is optional."),
		text(settingExcept, "The variables to leave out, written like watch."),
	}),
	Functions: []model.Function{replay.Function},
	Variables: []model.Variable{
		variableWatched:   {Name: "watched", Type: model.TypeInt64, Description: "How many variables it watches."},
		variableProblem:   {Name: "problem", Type: model.TypeString, Description: "Why it cannot be evaluated; empty if it can."},
		variableWarning:   {Name: "warning", Type: model.TypeString, Description: "Says so if its watch or query matches no variable."},
		variableProblemAt: {Name: "problem_at", Type: model.TypeRef, Description: "The variable on which it cannot be evaluated, if there is one."},
	},
}

var openSchema = model.Schema{
	Kind: KindOpen, Description: "An alert that was raised. Use the alerts API or banyan alerts to read it and act on it.",
	Settings:  []model.Setting{text(lifecycle.SettingState, "Written by the node: the alert's state as JSON.")},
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
