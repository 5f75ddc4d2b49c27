package reports

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/runas"
)

// Kinds of contexts.
const (
	kindTable        = "table"
	kindAvailability = "availability-report"
	kindAlerts       = "alert-report"
	kindConsumption  = "consumption-report"
	kindQuery        = "query-report"
)

// Settings.
const (
	settingPaths       = "paths"
	settingVariables   = "variables"
	settingWhere       = "where"
	settingGroupBy     = "group_by"
	settingAggregate   = "aggregate"
	settingSort        = "sort"
	settingLimit       = "limit"
	settingPeriod      = "period"
	settingStep        = "step"
	settingTimezone    = "timezone"
	settingTarget      = "target"
	settingUp          = "up"
	settingMaintenance = "maintenance"
	settingSiteWindows = "site_maintenance"
	settingRollover    = "rollover"
	settingOutages     = "outages"
	settingReadings    = "readings"
	settingQuery       = "query"
	settingSchedule    = "schedule"
	settingChannel     = "channel"
	settingTo          = "to"
	settingFormat      = "format"
	settingLogo        = "logo"
	settingRetention   = "retention"
	settingEnabled     = "enabled"
)

func period(standard string) model.Setting {
	return model.Option(settingPeriod, model.Plain, model.String(standard), "Like 24h, 7d, today, yesterday, last-week, this-month, last-month, 2026-11 or 2026-11-01..2026-11-15.")
}

var (
	paths = model.Option(settingPaths, model.HoldsPathList, model.String("/**"), "Patterns of contexts, separated by commas, like /sites/*/devices/**.")
	step  = model.Option(settingStep, model.Plain, model.String("day"), "hour, day, week or month; none for the whole period.")
)

// delivery lists the settings that only matter for a schedule.
var delivery = append([]model.Setting{
	model.TextOption(settingSchedule, model.Plain, "When it is stored and mailed, as a cron expression like 0 6 * * mon. Empty is never."),
	model.TextOption(settingChannel, model.Plain, "The path of the email channel that sends it. Empty is no mail."),
	model.TextOption(settingTo, model.HoldsAddress, "Up to 100 mail addresses, separated by commas. Empty is the recipients of the channel."),
	model.Option(settingFormat, model.Plain, model.String("pdf"), "Of the stored file and the attachment: pdf, xlsx, csv or html."),
	model.Option(settingRetention, model.RetentionOrNone, model.Duration(400*24*time.Hour), "How long scheduled runs are stored; 0 stores none."),
	model.Option(settingEnabled, model.Plain, model.Bool(true), "If false, the schedule is paused."),
}, runas.Settings...)

func schema(kind, description string, form model.Form, own ...model.Setting) model.Schema {
	zone := model.Option(settingTimezone, model.Plain, model.String("Local"), "The time zone of days, times and the schedule, like Europe/Berlin. Local is the node's.")
	logo := model.TextOption(settingLogo, model.Plain, "The path of a logo, or none. Empty is /reports/logo, if there is one.")
	return model.Schema{
		Kind: kind, Description: description, Settings: slices.Concat(own, []model.Setting{zone, logo}, delivery),
		Traits: model.Traits{
			Status: model.ByServiceState, Sends: model.SendsReports, Stops: "it is no longer made on its schedule",
			Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Watches: true, Quoting: []string{"detail"},
		},
		Form: slices.Concat(form, deliveryForm),
		Variables: []model.Variable{
			{Name: "state", Type: model.TypeString, Description: "Of its schedule: idle (it has none), ok, failing or disabled."},
			{Name: "detail", Type: model.TypeString, Description: "The outcome of the latest scheduled run."},
			{Name: "last_sent", Type: model.TypeTime, Description: "When the schedule last mailed it."},
			{Name: "next_run", Type: model.TypeTime, Description: "When it is made next."},
			{Name: "stored_runs", Type: model.TypeInt64, Description: "How many of its runs are stored."},
			{Name: "dropped_runs", Type: model.TypeInt64, Description: "How many runs a size limit has kept out, or deleted before their retention ended."},
			runas.Variable, // last, since it is published apart from the others
		},
		Functions: append([]model.Function{{
			Name: "send", Right: model.RightOperate, Description: "Mails it now, once, with its author's rights.",
			Results: []model.Field{{Name: "outcome", Type: model.TypeString, Description: "The mail server's answer."}},
		}}, storedFunctions...),
	}
}

// schemas holds the schema of each kind, by the type that a request names.
var schemas = map[string]model.Schema{
	"table": schema(kindTable, "Current values of many contexts, filtered, grouped and sorted.", tableForm, paths,
		model.TextOption(settingVariables, model.Plain, "The columns, separated by commas: variables, where * stands for any text, settings, or tags.KEY. Each context that has the first is a row."),
		model.TextOption(settingWhere, model.HoldsCode, "Only rows for which this CEL condition holds, like value > 80 or vars.state != \"ok\". value is the first column."),
		model.TextOption(settingGroupBy, model.Plain, "One row for each node, kind, parent, tags.KEY or value of a column, separated by commas; all for one row."),
		model.Option(settingAggregate, model.Plain, model.String("avg"), "What a group shows of each numeric column: sum, avg, min or max, separated by commas."),
		model.TextOption(settingSort, model.Plain, "Columns to sort by, separated by commas. A leading - sorts in descending order."),
		model.Option(settingLimit, model.Plain, model.Int64(0), "Only the first so many rows; 0 for all.")),
	"availability": schema(kindAvailability, "How long each device was up, down or not observed.", availabilityForm, paths, period("24h"),
		model.Option(settingTarget, model.Plain, model.Float64(99.9), "The availability to reach, in percent."),
		model.TextOption(settingVariables, model.Plain, "The variables to judge, separated by commas. Empty is the state of each device."),
		model.TextOption(settingUp, model.Plain, "With variables: a CEL condition on value that holds while it is up, like value < 8."),
		model.Option(settingOutages, model.Plain, model.Bool(false), "Whether each outage is listed too, and the time that each device was up."),
		model.TextOption(settingMaintenance, model.Plain, "Patterns of maintenance windows whose time is left out, like /maintenance/**. Empty is none."),
		model.Option(settingSiteWindows, model.Plain, model.Bool(true), "Whether those patterns also apply at each node below and in each tenant's home, as well as in this node's tree.")),
	"alerts": schema(kindAlerts, "How many alerts were raised, by what, and how soon they were acknowledged.", alertsForm, paths, period("7d"), step),
	"consumption": schema(kindConsumption, "What counters such as energy meters counted in each hour, day, week or month.", consumptionForm, paths,
		model.TextOption(settingVariables, model.Plain, "The counters, separated by commas; * stands for any text."), period("this-month"), step,
		model.Option(settingRollover, model.Plain, model.Float64(0), "The reading at which the counters wrap to 0, like 4294967296; 0 if they do not."),
		model.Option(settingReadings, model.Plain, model.Bool(false), "Whether each row also has its start and end reading, with their times."),
		model.Option(settingMeterType, model.Plain, model.String(typeAuto), "Of the meters that no meter-type context declares: "+typeNames+". auto assumes rising, and marks those that look otherwise."),
		meterInterval, meterResetTime, prices),
	"usage": usageSchema(),
	"query": schema(kindQuery, "A PromQL query, evaluated at the end of each hour, day, week or month.", queryForm,
		model.TextOption(settingQuery, model.HoldsCode, "PromQL. $__interval stands for the length of the step, as in max_over_time(cpu_percent[$__interval])."), period("7d"), step),
}

func isReport(kind string) bool {
	for _, s := range schemas {
		if s.Kind == kind {
			return true
		}
	}
	return false
}
