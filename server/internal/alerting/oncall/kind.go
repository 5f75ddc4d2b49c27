package oncall

import (
	"time"

	"banyan/model"
)

// Kind is the kind of a rota.
const Kind = "rota"

// Folder holds the rotas of a node.
var Folder = model.MustPath("/rotas")

const (
	settingUsers     = "users"
	settingShift     = "shift"
	settingStart     = "start"
	settingHours     = "hours"
	settingTimezone  = "timezone"
	settingLayers    = "layers"
	settingHolidays  = "holidays"
	settingOverrides = "overrides"

	functionSchedule       = "schedule"
	functionAddOverride    = "add_override"
	functionRemoveOverride = "remove_override"
)

const day = 24 * time.Hour

var (
	layerFields     = []string{"name", "users", "shift", "start", "end", "hours", "holidays"}
	periodColumns   = []model.Column{{Name: "from", Type: model.TypeTime}, {Name: "until", Type: model.TypeTime}}
	overrideColumns = append(periodColumns, textColumns("user", "id", "by")...)
	shiftColumns    = append(periodColumns, textColumns("user", "layer", "override", "problem")...)
)

func textColumns(names ...string) (columns []model.Column) {
	for _, name := range names {
		columns = append(columns, model.Column{Name: name, Type: model.TypeString})
	}
	return columns
}

var periodParameters = []model.Field{
	{Name: "from", Type: model.TypeString, Optional: true, Description: "Like 2030-01-07 09:00 in the rota's time zone, or an RFC 3339 time. By default now."},
	{Name: "until", Type: model.TypeString, Optional: true, Description: "The end, written like from."},
	{Name: "for", Type: model.TypeDuration, Optional: true, Description: "The length, instead of until."},
}

var schema = model.Schema{
	Kind: Kind, Description: "Says which user is on call when. A route that names it notifies that user.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its notifications are no longer sent",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: model.Form{
		{Setting: "users", Basic: true, Kinds: []string{"user"}, Syntax: model.SyntaxName, List: true},
		{Setting: "shift", Basic: true},
		{Setting: "start", Basic: true},
		{Setting: "timezone", Basic: true, Syntax: model.SyntaxTimeZone},
		{Setting: "hours", Syntax: model.SyntaxHours},
		{Setting: "overrides", Internal: true},
	},
	Settings: []model.Setting{
		model.Option(settingUsers, model.Plain, model.String(""), "Users of this node, or of the tenant, in the order of their turns, separated by commas."),
		model.Option(settingShift, model.Plain, model.Duration(7*day), "How long a turn lasts by the local clock, 1h to 90d."),
		model.Option(settingStart, model.Plain, model.String("2024-01-01 09:00"), "When the first user's first turn begins. It sets the time of handovers; the default is a Monday."),
		model.Option(settingHours, model.Plain, model.String(""), "When these users are on call, like mon-fri 08:00-18:00. Empty is always."),
		model.TextOption(settingTimezone, model.Plain, "The time zone of handovers, hours and holidays, like Europe/Berlin. Without it, the node's is stored."),
		model.Option(settingLayers, model.Plain, model.TableValue(&model.Table{Columns: textColumns(layerFields...)}),
			"Further rotations, each of which wins over those before it during its hours. holidays is off, all-day, only or empty."),
		model.Option(settingHolidays, model.Plain, model.String(""), "Dates for the holiday rules of layers, like 2030-04-19, or 12-25 for every year, separated by commas."),
		model.Option(settingOverrides, model.Plain, model.TableValue(&model.Table{Columns: overrideColumns}), "Who stands in when. The functions add_override and remove_override change it."),
	},
	Variables: []model.Variable{
		{Name: "on_call", Type: model.TypeString, Description: "The user who is on call now. Empty for nobody."},
		{Name: "until", Type: model.TypeTime, Description: "When the present shift or gap ends."},
		{Name: "next", Type: model.TypeString, Description: "The user who is on call after that. Empty for nobody."},
		{Name: "problem", Type: model.TypeString, Description: "Why nobody is on call."},
		{Name: "next_gap", Type: model.TypeTime, Description: "When nobody will be on call, if that is within 14 days."},
	},
	Functions: []model.Function{{
		Name: functionSchedule, Right: model.RightView, Idempotent: true, Parameters: periodParameters,
		Description: "Lists the shifts and gaps of a period, by default of 14 days.",
		Results: []model.Field{
			{Name: "shifts", Type: model.TypeTable, Description: "Nobody is on call during those that have a problem."},
			{Name: "overrides", Type: model.TypeTable, Description: "All that have not ended, whatever the period."},
			{Name: settingTimezone, Type: model.TypeString, Description: "The rota's time zone."},
		},
	}, {
		Name: functionAddOverride, Right: model.RightOperate,
		Description: "Puts a user on call for a period. It wins over the layers and over earlier overrides.",
		Parameters:  append([]model.Field{{Name: "user", Type: model.TypeString, Description: "A user of the rota's node."}}, periodParameters...),
		Results:     []model.Field{{Name: "id", Type: model.TypeString, Description: "Identifies the override."}},
	}, {
		Name: functionRemoveOverride, Right: model.RightOperate, Description: "Removes an override, also one that has begun.",
		Parameters: []model.Field{{Name: "id", Type: model.TypeString, Description: "As add_override and schedule return it."}},
	}},
}
