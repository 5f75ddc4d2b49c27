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

const (
	settingEnabled  = "enabled"
	settingReach    = "reach"
	settingRecordOf = "record_of"
	settingExcused  = "excused"
)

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
		model.EmptyOption("from", model.Plain, model.TypeTime, "Not before this time. Without it, the time at which the window is stored. An earlier time excuses the past, which reports show."),
		model.EmptyOption("until", model.Plain, model.TypeTime, "Not after this time. A one-off window needs it."),
		model.TextOption("at", model.Plain, "Makes the window recur: the time of day when it starts, like 02:00."),
		model.Option("duration", model.Plain, model.Duration(0), "How long a recurring window lasts, at most 168h."),
		model.TextOption("days", model.Plain, "The days on which it starts, like mon-fri or sat,sun; empty is every day."),
		model.TextOption("timezone", model.Plain, "The time zone of at and days, like Europe/Berlin. Without it, the node's is stored."),
		model.TextOption("comment", model.Plain, "What the window is for."),
	}, runas.Settings, []model.Setting{
		model.TextOption(schedule.SettingEndedEarly, model.Plain, "The times at which single occurrences of a recurring window were ended, separated by commas."),
		model.EmptyOption(schedule.SettingSince, model.Plain, model.TypeTime, "Written by the node: reports count these settings from this time. Records have the time before it."),
		model.TextOption(settingReach, model.Plain, "Written by the node: whether the author may operate all, part or none of what the window names."),
		model.TextOption(settingRecordOf, model.Plain, "Written by the node: in a record of past maintenance, the name of its window."),
		model.EmptyOption(settingExcused, model.Plain, model.TypeTime, "Written by the node: in a record of time that was excused afterwards, when that was done."),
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
	{Setting: schedule.SettingSince, Internal: true},
	{Setting: settingReach, Internal: true},
	{Setting: settingRecordOf, Internal: true},
	{Setting: settingExcused, Internal: true},
}
