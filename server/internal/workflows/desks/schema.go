package desks

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/runas"
)

const (
	kindDesk = "desk"

	functionTest = "test"
	functionTake = "take"
)

// destination is a setting that decides who can read tickets, or how their text is interpreted. A link
// gives its right only below a tenant.
func destination(name, description string) model.Setting {
	return model.Setting{Name: name, Means: model.HoldsAddress, Type: model.TypeString, Right: model.RightAdminister, Description: description}
}

// addressSettings decide where the secrets go.
var addressSettings = []string{"preset", "url", "token", "username", "password", "ca"}

func secret(name, description string) model.Setting {
	s := destination(name, description)
	s.Secret = true
	return s
}

var schema = model.Schema{
	Kind: kindDesk, Description: "Keeps one ticket for each incident in ServiceNow, Jira Service Management, Zammad or Redmine, and reads its changes back.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsData, Stops: "its tickets are no longer opened or updated",
		Tenants: model.Allowed, Displays: model.ShowsState, Undo: model.Allowed, Watches: true, Alerting: true,
	},
	Form: model.Form{
		{Setting: "preset", Basic: true, Choices: []string{"servicenow", "jira", "zammad", "redmine"}},
		{Setting: "url", Basic: true, Example: "https://desk.example.org"},
		{Setting: "token", Basic: true},
		{Setting: "username", Basic: true, When: "preset=servicenow,jira"},
		{Setting: "password", Basic: true, When: "preset=servicenow"},
		{Setting: "project", Basic: true},
		{Setting: "automatic", Basic: true},
		{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
		{Setting: "fields", Syntax: model.SyntaxLines},
		{Setting: "tenant_fields", Syntax: model.SyntaxLines},
		{Setting: "resolve_fields", Syntax: model.SyntaxLines},
		{Setting: "markup", Choices: []string{"textile", "markdown"}},
		{Setting: "ca", Syntax: model.SyntaxLines},
		{Setting: "paths", Syntax: model.SyntaxPatterns, List: true},
		{Setting: "poll_interval", Min: "1s", Max: "1h"},
		{Setting: "comment_interval", Min: "0s", Max: "1h"},
		{Setting: "search_lag", Min: "1s", Max: "1h"},
		{Setting: "timeout", Min: "100ms", Max: "1h"},
	},
	Settings: slices.Concat([]model.Setting{
		destination("preset", "The product: servicenow, jira, zammad or redmine."),
		destination("url", "The desk's address, like https://desk.example.com."),
		secret("token", "An API key or access token. Jira Cloud also needs username."),
		destination("username", "For HTTP basic authentication, with password or token."),
		secret("password", "For HTTP basic authentication."),
		destination("ca", "Certificates to trust instead of the system's, as PEM."),
		destination("project", "The project's identifier (redmine) or key (jira), the group (zammad), or the assignment group (servicenow)."),
		destination("type", "The tracker (redmine), issue type (jira), type (zammad) or table (servicenow). Empty is the usual one."),
		destination("fields", `Further fields of a new ticket, as a JSON object like {"category": "network"}.`),
		destination("tenant_fields", `For the provider: further fields of a ticket for a tenant's incident, with {tenant}, {label} or {tags.NAME} of the tenant, like {"company": "{tags.company}"}.`),
		destination("resolve_fields", "Fields that are set when a ticket is resolved, as a JSON object."),
		destination("markup", "Redmine's text formatting: textile or markdown. Empty is safe in both, but shows two stray lines."),
		destination("console_url", "The console's address for links in tickets, or none. Empty is this node's."),

		model.Option("automatic", model.Plain, model.Bool(true), "If false, only incidents that are handed over get a ticket."),
		model.TextOption("severity", model.Plain, "The minimum severity: debug, info, notice, warning, error or critical. Empty is all."),
		model.TextOption("paths", model.HoldsPathList|model.HoldsSubtrees, "Patterns of where incidents live or have an alert, separated by commas. A path without * includes all below it. Empty is all."),
		model.Option("mounted", model.Plain, model.Bool(true), "Whether incidents of the nodes below get a ticket too."),

		model.TextOption("status_open", model.Plain, "Statuses that mean open, separated by commas. The first reopens a ticket. Empty is the preset's."),
		model.TextOption("status_acknowledged", model.Plain, "Statuses that mean acknowledged, or none. Empty is the preset's."),
		model.TextOption("status_mitigated", model.Plain, "Statuses that mean mitigated. Empty is none."),
		model.TextOption("status_resolved", model.Plain, "Statuses that mean done. The first resolves a ticket. Empty is the preset's."),
		model.TextOption("status_cancelled", model.Plain, "Statuses, and Jira's resolutions, that end a ticket without a repair; or none. Empty is the preset's."),
		model.TextOption("priorities", model.Plain, "The priority from each severity up, like critical=Urgent, warning=Normal; or none. Empty is the preset's."),

		model.Option("poll_interval", model.Plain, model.Duration(30*time.Second), "How often the ticket of an unresolved incident is read, 1s to 1h."),
		model.Option("comment_interval", model.Plain, model.Duration(30*time.Second), "The minimum time between comments on a ticket, 0s to 1h. Alerts alone wait ten times as long."),
		model.Option("search_lag", model.Plain, model.Duration(5*time.Minute), "How long the desk may take to show a write, 1s to 1h. One with an unknown outcome is not repeated sooner."),
		model.Option("timeout", model.Plain, model.Duration(30*time.Second), "How long one request may take, 100ms to 1h."),
		model.Option("enabled", model.Plain, model.Bool(true), "False pauses the desk. It keeps its tickets, and catches up later."),
	}, runas.Settings),
	Variables: []model.Variable{
		{Name: "state", Type: model.TypeString, Description: "starting, ok, failing or disabled."},
		{Name: "detail", Type: model.TypeString, Description: "Why it is failing."},
		{Name: "tickets", Type: model.TypeInt64, Description: "Unresolved incidents whose tickets it holds."},
		{Name: "failing", Type: model.TypeInt64, Description: "Incidents whose tickets it could not create or update."},
	},
	Functions: []model.Function{
		{Name: functionTest, Right: model.RightOperate, Idempotent: true, Description: "Checks the credentials, the type, the fields, the statuses and the priorities. It creates no ticket.",
			Results: []model.Field{{Name: "outcome", Type: model.TypeString, Description: "What was found."}}},
		{Name: functionTake, Right: model.RightOperate, Idempotent: true, Description: "Hands an incident over to this desk, which then creates its ticket.",
			Parameters: []model.Field{{Name: "incident", Type: model.TypeString, Description: "The incident's ID."}}},
	},
}
