package maintenance

import (
	"slices"

	"banyan/access"
	calendar "banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/runas"
)

// Kind is the kind of a window's context.
const Kind = access.KindMaintenance

const settingEnabled = "enabled"

// The variables of a window that the alert engine publishes.
const (
	VariableInEffect   = "in_effect"
	VariableNextChange = "next_change"
)

var schema = model.Schema{
	Kind: Kind, Description: "A maintenance window: alerts are still listed, but nobody is notified and no corrective action runs.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsSilencing,
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Carried: true,
	},
	Form: form,
	Settings: slices.Concat([]model.Setting{
		model.Option(settingEnabled, model.Plain, model.Bool(true), "False switches the window off."),
		model.TextOption("paths", model.HoldsPathList|model.CoversSubtrees, "Patterns separated by commas. The window covers matching contexts and definitions, and everything below them."),
		model.EmptyOption("from", model.Plain, model.TypeTime, "Not before this time. Without it, the time at which the window is stored."),
		model.EmptyOption("until", model.Plain, model.TypeTime, "Not after this time. A one-off window needs it."),
		model.TextOption("at", model.Plain, "Makes the window recur: the time of day when it starts, like 02:00."),
		model.Option("duration", model.Plain, model.Duration(0), "How long a recurring window lasts, at most 168h."),
		model.TextOption("days", model.Plain, "The days on which it starts, like mon-fri or sat,sun; empty is every day."),
		model.TextOption("timezone", model.Plain, "The time zone of at and days, like Europe/Berlin. Without it, the node's is stored."),
		model.TextOption("comment", model.Plain, "What the window is for."),
	}, runas.Settings, []model.Setting{
		model.TextOption(schedule.SettingEndedEarly, model.Plain, "The times at which single occurrences of a recurring window were ended, separated by commas."),
		model.TextOption(schedule.SettingGaps, model.Plain, "Written by the node: the periods in which the window was over, before it got a later end. Reports do not count them."),
	}),
	Variables: []model.Variable{
		runas.Variable,
		{Name: VariableInEffect, Type: model.TypeBool, Description: "Whether the window applies now."},
		{Name: VariableNextChange, Type: model.TypeTime, Description: "When it ends if it applies now, and otherwise when it next begins."},
	},
}

var form = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/devices"},
	{Setting: "from", Basic: true},
	{Setting: "until", Basic: true, Example: "2030-01-31T18:00:00Z"},
	{Setting: "comment", Basic: true},
	{Setting: "at", Syntax: model.SyntaxClock},
	{Setting: "days", Choices: calendar.DayChoices, Open: true, List: true},
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "ended_early", Internal: true},
	{Setting: "gaps", Internal: true},
}
