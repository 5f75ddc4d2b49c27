package reports

import (
	"slices"

	"banyan/model"
)

var deliveryForm = model.Form{
	{Setting: "schedule", Basic: true, Syntax: model.SyntaxCron},
	{Setting: "to", Basic: true, Example: "ops@example.org"},
	{Setting: "channel", Basic: true, Kinds: []string{"email"}},
	{Setting: "format", Basic: true, Choices: []string{"pdf", "xlsx", "csv", "html"}},
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "logo", Kinds: []string{"logo"}},
}

var periodForm = model.Form{
	{Setting: "period", Basic: true, Choices: []string{"24h", "7d", "30d", "today", "yesterday", "this-week", "last-week", "this-month", "last-month", "this-year"}, Open: true},
}

var stepForm = model.Form{
	{Setting: "step", Choices: []string{"hour", "day", "week", "month", "none"}},
}

var tableForm = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "variables", Basic: true, Example: "power, energy"},
	{Setting: "where", Syntax: model.SyntaxCode, Example: "value > 80"},
	{Setting: "group_by", Choices: []string{"node", "kind", "parent", "all"}, Open: true, List: true},
	{Setting: "aggregate", Choices: []string{"sum", "avg", "min", "max"}, List: true},
	{Setting: "sort", Example: "-power"},
}

var availabilityForm = slices.Concat(model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "target", Unit: "%"},
	{Setting: "up", Syntax: model.SyntaxCode, Example: "value < 8"},
	{Setting: "maintenance", Syntax: model.SyntaxPatterns, Kinds: []string{"maintenance"}, List: true},
}, periodForm)

var alertsForm = slices.Concat(model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
}, periodForm, stepForm)

var consumptionForm = slices.Concat(model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "variables", Basic: true, Example: "energy"},
	{Setting: "meter_type", Choices: []string{"auto", "rising", "daily", "session", "net", "interval-end", "interval-start", "power"}},
	{Setting: "reset_time", Syntax: model.SyntaxClock},
	{Setting: settingPrices, Kinds: []string{kindPriceList}},
}, periodForm, stepForm)

var queryForm = slices.Concat(model.Form{
	{Setting: "query", Basic: true, Syntax: model.SyntaxCode, Example: "max by (node) (max_over_time(cpu_percent[$__interval]))"},
}, periodForm, stepForm)

var meterChangeForm = model.Form{
	{Setting: "meter", Basic: true, Syntax: model.SyntaxVariables, Example: "/devices/main-meter:energy"},
	{Setting: "time", Basic: true},
	{Setting: "old_reading", Basic: true},
	{Setting: "new_reading", Basic: true},
}

var meterTypeForm = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "variables", Basic: true, Example: "energy_today"},
	{Setting: "meter_type", Basic: true, Choices: []string{"rising", "daily", "session", "net", "interval-end", "interval-start", "power"}},
	{Setting: "interval", Basic: true},
	{Setting: "reset_time", Basic: true, Syntax: model.SyntaxClock, When: "meter_type=daily"},
	{Setting: "timezone", Basic: true, Syntax: model.SyntaxTimeZone, When: "meter_type=daily"},
	{Setting: "changed", Internal: true},
	{Setting: "earlier", Internal: true},
}
