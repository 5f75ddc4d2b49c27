package tasks

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/runas"
)

const kind = "task"

// Settings.
const (
	settingScript      = "script"
	settingSchedule    = "schedule"
	settingTimezone    = "timezone"
	settingCatchUp     = "catch_up"
	settingOnEvent     = "on_event"
	settingOnAlert     = "on_alert"
	settingOnClear     = "on_alert_clear"
	settingQueue       = "queue"
	settingShared      = "shared"
	settingTimeout     = "timeout"
	settingMemory      = "memory"
	settingConcurrency = "concurrency"
	settingRateLimit   = "rate_limit"
	settingRetries     = "retries"
	settingRetryDelay  = "retry_delay"
	settingKeepRuns    = "keep_runs"
	settingEnabled     = "enabled"
)

// Functions.
const (
	functionRun        = "run"
	functionRuns       = "runs"
	functionLog        = "log"
	functionCancel     = "cancel"
	functionTest       = "test"
	functionSystemTest = "test_task"
)

func field(name string, t model.Type, description string) model.Field {
	return model.Field{Name: name, Type: t, Description: description, Optional: true}
}

var (
	inputField = field("input", model.TypeString, "JSON or other text, up to 256 KiB. The script reads it as input.")
	runField   = model.Field{Name: "run", Type: model.TypeInt64, Description: "The number of the run."}

	outcomeFields = []model.Field{
		field("status", model.TypeString, "waiting, running, ok, failed, timeout, out-of-memory, canceled, interrupted or skipped."),
		field("duration", model.TypeDuration, "Of the latest attempt."),
		field("result", model.TypeString, "The script's variable result, as JSON."),
		field("error", model.TypeString, "Why it did not succeed."),
		field("output", model.TypeString, "What the script printed."),
	}
	testFields = []model.Field{inputField, field("live", model.TypeBool, "Really carries out set, call, put and emit. Otherwise they are checked and printed.")}
)

// SystemFunctions are the functions that tasks add to /system.
var SystemFunctions = []model.Function{{
	Name: functionSystemTest, Right: model.RightConfigure, Description: "Tests a task script with your rights, without saving it.",
	Parameters: append([]model.Field{{Name: settingScript, Type: model.TypeString, Description: "Starlark."}}, testFields...), Results: outcomeFields,
}}

var schema = model.Schema{
	Kind: kind, Description: "Runs a Starlark script on request, on a schedule, or for events, alerts or queue messages.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "it no longer runs",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: model.Form{
		{Setting: "schedule", Basic: true, Syntax: model.SyntaxCron},
		{Setting: "script", Syntax: model.SyntaxLines},
		{Setting: "timezone", Syntax: model.SyntaxTimeZone},
		{Setting: "catch_up", Min: "1m", Max: "720h"},
		{Setting: "on_event", Syntax: model.SyntaxCode},
		{Setting: "on_alert", Syntax: model.SyntaxPatterns, Kinds: []string{"alert"}, List: true},
		{Setting: "on_alert_clear", Syntax: model.SyntaxPatterns, Kinds: []string{"alert"}, List: true},
		{Setting: "queue", Kinds: []string{"queue"}},
		{Setting: "timeout", Min: "100ms", Max: "1h"},
		{Setting: "memory", Min: "16", Max: "1024", Unit: "MiB"},
		{Setting: "concurrency", Min: "1", Max: "4"},
		{Setting: "retries", Min: "0", Max: "20"},
		{Setting: "keep_runs", Min: "1", Max: "1000"},
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption(settingScript, model.HoldsCode|model.Commands, "Starlark, a dialect of Python. It can use get, read, find, set, call, history, query, emit and put."),
		model.TextOption(settingSchedule, model.Plain, "A cron expression like 0 6 * * mon, or an interval like @every 30s."),
		model.Option(settingTimezone, model.Plain, model.String("Local"), "The time zone of the schedule, like Europe/Berlin. Local is the node's."),
		model.Option(settingCatchUp, model.Plain, model.Duration(5*time.Minute), "How late a scheduled run may still start after an outage, 1m to 720h."),
		model.TextOption(settingOnEvent, model.HoldsCode, `Runs for each event that matches this CEL condition, like severity >= error && path.below("/devices").`),
		model.TextOption(settingOnAlert, model.HoldsPathList, "Runs when an alert is raised by these definitions: patterns like /alerts/hot or /**, separated by commas."),
		model.TextOption(settingOnClear, model.HoldsPathList, "Runs when an alert of these definitions clears."),
		model.TextOption(settingQueue, model.Plain, "Runs for each message of the queue at this path, and acknowledges it on success."),
		model.Option(settingShared, model.Risk, model.Bool(false), "Lets everyone who may operate the task run it with its author's rights and see the result."),
		model.Option(settingTimeout, model.Plain, model.Duration(30*time.Second), "The time limit of one attempt, 100ms to 1h."),
		model.Option(settingMemory, model.Plain, model.Int64(64), "The memory limit of one attempt in MiB, 16 to 1024."),
		model.Option(settingConcurrency, model.Plain, model.Int64(1), "How many runs execute at once, 1 to 4."),
		model.Option(settingRateLimit, model.Plain, model.Int64(600), "How many attempts start in a minute at most. Further ones wait."),
		model.Option(settingRetries, model.Plain, model.Int64(0), "How often a failed or interrupted run is repeated, 0 to 20. A queue has its own limit."),
		model.Option(settingRetryDelay, model.Plain, model.Duration(10*time.Second), "The pause before the first retry. It doubles each time, up to an hour."),
		model.Option(settingKeepRuns, model.Retention|model.Describes, model.Int64(100), "How many finished runs are stored, 1 to 1000."),
		model.Option(settingEnabled, model.Plain, model.Bool(true), "False cancels all runs and ignores triggers."),
	}, runas.Settings),
	Variables: []model.Variable{
		{Name: "state", Type: model.TypeString, Description: "idle (it has not run), ok, failing or disabled."},
		{Name: "problem", Type: model.TypeString, Description: "Why it is failing; empty otherwise."},
		{Name: "running", Type: model.TypeInt64, Description: "Runs that execute now."},
		{Name: "waiting", Type: model.TypeInt64, Description: "Runs that wait for their turn or a retry."},
		{Name: "last_run", Type: model.TypeTime, Description: "When the latest run ended."},
		{Name: "next_run", Type: model.TypeTime, Description: "When the schedule is due next."},
		{Name: "succeeded_total", Type: model.TypeInt64, Description: "Runs that succeeded."},
		{Name: "failed_total", Type: model.TypeInt64, Description: "Runs that failed after all retries, or were skipped."},
		runas.Variable, // last, since it is published apart from the others
	},
	Functions: []model.Function{{
		Name: functionRun, Right: model.RightOperate, Description: "Runs the script with its author's rights.",
		Parameters: []model.Field{
			inputField, field("async", model.TypeBool, "Returns as soon as the run is stored."),
			field("webhook", model.TypeBool, "Records the trigger as a webhook."),
		},
		Results: append([]model.Field{runField}, outcomeFields...),
	}, {
		Name: functionTest, Right: model.RightConfigure, Description: "Tests a script with your rights and this task's limits. It stores no run.",
		Parameters: append([]model.Field{field(settingScript, model.TypeString, "In place of the saved one.")}, testFields...), Results: outcomeFields,
	}, {
		Name: functionRuns, Right: model.RightView, Idempotent: true, Description: "Lists runs, newest first.",
		Parameters: []model.Field{field("limit", model.TypeInt64, "At most so many; by default all.")},
		Results:    []model.Field{field("runs", model.TypeTable, "Only the author of a run and administrators see its error.")},
	}, {
		Name: functionLog, Right: model.RightView, Idempotent: true, Description: "Shows a run to its author or an administrator.",
		Parameters: []model.Field{runField}, Results: slices.Concat([]model.Field{runField, field("input", model.TypeString, "Its first 4 KiB.")}, outcomeFields),
	}, {
		Name: functionCancel, Right: model.RightOperate, Idempotent: true, Description: "Cancels a waiting run, or stops a running one.",
		Parameters: []model.Field{runField},
	}},
}
