package tenants

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
)

// Quotas of a tenant.
const (
	settingMaxDevices  = "max_devices"
	settingMaxContexts = isolation.SettingMaxContexts
	settingMaxEvents   = "max_events"
	settingMaxStorage  = "max_storage"
	settingMaxUsers    = "max_users"
)

// settingReserveWorker concerns only the front node, and is not passed on to the worker.
const settingReserveWorker = "reserve_worker"

// Functions of a tenant, its probes and its users.
const (
	functionAddEvent = "add_event"
	functionDelete   = "delete"
	functionInvite   = "invite"

	functionList     = "list"
	functionAdd      = "add"
	functionRemove   = "remove"
	functionPassword = "reset_password"
	functionToken    = "create_token"
)

// States of a tenant.
const (
	stateOK       = "ok"
	stateStarting = "starting"
	stateStale    = "stale"
	stateFailing  = "failing"
	stateMoving   = "moving"
)

// Variables of a tenant. Those from variableDevices on are measured by the node that runs it.
const (
	variableState = iota
	variableDetail
	variableHome
	variableMovingTo
	variableDevices
	variableContexts
	variableEvents
	variableRefused
	variableStorage
	variableCount
)

func text(name string, optional bool, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeString, Optional: optional, Description: description}
}

const notUndone = "changes to tenants are not undone"

var tenantSchema = model.Schema{
	Kind: isolation.Kind, Description: "A customer with its own users, devices, alerts, channels and dashboards, who sees nothing of others.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "its users and contexts are deleted",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: notUndone,
	},
	Form: model.Form{
		{Setting: "allow", Basic: true, Example: "10.1.0.0/16"},
		{Setting: "max_devices", Basic: true},
		{Setting: "max_users", Basic: true},
		{Setting: "max_probes", Basic: true},
		{Setting: "allow_status_page", Basic: true},
		{Setting: "max_storage", Unit: "bytes"},
		{Setting: isolation.SettingContacts, Internal: true},
		{Setting: isolation.SettingContactsVersion, Internal: true},
	},
	Settings: slices.Concat([]model.Setting{
		model.Option(isolation.SettingAllow, model.Plain, model.String(""), "Addresses that its devices and channels may reach, like 10.1.0.0/16, 192.0.2.7:502, public:443. Empty allows none."),
		model.Option(settingMaxDevices, model.Plain, model.Int64(100), "Maximum number of devices."),
		model.Option(settingMaxEvents, model.Plain, model.Int64(6000), "Maximum number of events per minute. An event counts once per KiB of its size, rounded up."),
		model.Option(settingMaxStorage, model.Retention, model.Int64(100<<20), "Maximum size of its history, at least 1 MiB. The oldest samples are deleted to stay within it.").In("B"),
		model.Option(settingMaxContexts, model.Plain, model.Int64(5000), "Maximum number of contexts, including parts of devices; at least 10."),
		model.Option(settingMaxUsers, model.Plain, model.Int64(25), "Maximum number of users."),
		model.Option(isolation.SettingMinPollInterval, model.Plain, model.Duration(time.Second), "The shortest poll_interval that can be set for a device."),
		model.Option(isolation.SettingWorker, model.Plain, model.String(""), "The worker that runs it, mounted at /workers/NAME; empty is this node. If left out, the least loaded worker. The function move changes it."),
		model.Option(settingReserveWorker, model.Plain, model.Bool(false), "Whether its worker is reserved for it, and runs no other tenant."),
		model.Option(isolation.SettingMaxProbes, model.Plain, model.Int64(10), "Maximum number of probes, including invited ones."),
		model.Option(isolation.SettingAllowStatusPage, model.Risk, model.Bool(false), "Whether its administrators may publish a status page. Turning it off takes the page offline.").ForAdministrators(),
	}, contactSettings),
	Variables: []model.Variable{
		variableState:    {Name: "state", Type: model.TypeString, Description: "ok, starting, moving, stale (its worker is unreachable) or failing."},
		variableDetail:   {Name: "detail", Type: model.TypeString, Description: "The reason, if the state is not ok."},
		variableHome:     {Name: "home", Type: model.TypeRef, Description: "The folder with the tenant's devices, alerts, channels and dashboards."},
		variableMovingTo: {Name: isolation.VariableMovingTo, Type: model.TypeString, Description: "The worker to which it is moving, if any."},
		variableDevices:  {Name: "devices", Type: model.TypeInt64, Description: "Number of the tenant's devices."},
		variableContexts: {Name: "contexts", Type: model.TypeInt64, Description: "Number of the tenant's contexts."},
		variableEvents:   {Name: "events", Type: model.TypeInt64, Description: "Events counted against its quota in the current minute."},
		variableRefused:  {Name: "events_refused", Type: model.TypeInt64, Description: "Events refused by the quota since the node started."},
		variableStorage:  {Name: "storage", Type: model.TypeInt64, Unit: "B", Description: "Size of its compacted history, measured every minute."},
	},
	Functions: append([]model.Function{
		{Name: functionAddEvent, Right: model.RightOperate, Description: "Adds an event of the tenant to the event log. Call it on the tenant's home.",
			Parameters: []model.Field{
				text("message", false, "What happened."), text("severity", true, "debug, info (the default), notice, warning, error or critical."),
				text("name", true, "The type of event, by default message."), text("source", true, "What it is about, such as a serial number."),
			}},
		{Name: functionDelete, Right: model.RightAdminister, Local: true, Description: "Removes the tenant with its users, its contexts, its history and its events, on every tier.",
			Parameters: []model.Field{
				text("name", false, "The tenant's name, as a confirmation."),
				{Name: "dry_run", Type: model.TypeBool, Optional: true, Description: "Only list what would go and what would stay."},
			},
			Results: []model.Field{{Name: "items", Type: model.TypeTable, Description: "What goes, and what stays until when. The columns are outcome, what and detail."}}},
		adoptFunction,
	}, slices.Concat(fleetFunctions, moveFunctions)...),
}

// Variables of a probe that its link does not have.
const (
	variableSite = "site"
	variableNode = "node"
)

var inviteParameters = append([]model.Field{
	{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation is valid, by default 15m."},
	text("addresses", true, "Addresses at which the probe reaches the provider, as host:port or https://host, separated by commas. The default is the node's own."),
}, enrolment.AskParameters...)

var probeSchema = model.Schema{
	Kind: isolation.KindProbe, Description: "A node at a tenant's site, which connects to the provider and is mounted in the tenant's folder sites.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "its site is no longer mounted",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: notUndone,
	},
	Variables: []model.Variable{
		{Name: links.VariableState, Type: model.TypeString, Description: "The state of its link, such as invited, up, connecting or stale; unlinked if it has none."},
		{Name: controller.VariableDetail, Type: model.TypeString, Description: "Why it is in this state."},
		{Name: links.VariableSince, Type: model.TypeTime, Description: "When it entered this state."},
		{Name: links.VariableSkew, Type: model.TypeDuration, Description: "How far its clock is ahead of the provider's, negative for behind."},
		{Name: variableSite, Type: model.TypeRef, Description: "Where its tree is mounted."},
		{Name: links.SettingApproval, Type: model.TypeString, Description: "If it joined with a reusable invitation: waiting, automatic (it gets no secrets) or approved."},
		{Name: variableNode, Type: model.TypeString, Description: "The ID of its node, as banyan identity shows it there."},
		{Name: links.SettingJoinedFrom, Type: model.TypeString, Description: "The address from which it joined with a reusable invitation."},
		{Name: offsite.VariableKeptBackup, Type: model.TypeTime, Description: "The time of its newest backup that the provider stores."},
	},
	Functions: []model.Function{
		{Name: functionInvite, Right: model.RightAdminister,
			Description: "Creates a single-use invitation, which replaces an unused one. Once a node has joined, only that node can use it, to renew its certificates.",
			Parameters:  inviteParameters,
			Results: []model.Field{
				{Name: "token", Type: model.TypeString, Secret: true, Description: "To be given to banyan join at the probe. It is shown only once."},
				{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
			}},
		{Name: functionDelete, Right: model.RightAdminister, Description: "Removes the probe with its link, its mounted tree and its stored backups. Nothing is deleted on the probe itself."},
		{Name: enrolment.FunctionApprove, Right: model.RightAdminister, Idempotent: true,
			Description: "Approves a probe that joined with a reusable invitation: it may connect, and be sent secrets."},
		{Name: enrolment.FunctionRecover, Right: model.RightAdminister,
			Description: "Creates a single-use token with which a new machine downloads the probe's stored backup. It also needs the probe's recovery key.",
			Parameters:  enrolment.RecoverFunction.Parameters, Results: enrolment.RecoverFunction.Results},
	},
}

var (
	userName     = text("name", false, "The user's name, with or without the prefix TENANT.")
	userPassword = []model.Field{
		text("user", false, "The name to log in with."),
		{Name: "password", Type: model.TypeString, Secret: true, Description: "The generated password. It is shown only once."},
	}
)

var usersSchema = model.Schema{
	Kind: isolation.KindUsers, Description: "The users of a tenant. They log in as TENANT.NAME.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: notUndone,
	},
	Functions: []model.Function{
		{Name: functionList, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Lists the users.",
			Results: []model.Field{{Name: "users", Type: model.TypeTable, Description: "The columns are user, right and enabled."}}},
		{Name: functionAdd, Right: model.RightAdminister, Local: true, Description: "Adds a user and generates a password.",
			Parameters: []model.Field{userName, text("right", true, "view (the default), operate or administer, on all of the tenant.")}, Results: userPassword},
		{Name: functionRemove, Right: model.RightAdminister, Local: true, Description: "Removes a user, and ends their sessions and tokens.",
			Parameters: []model.Field{userName}},
		{Name: functionPassword, Right: model.RightAdminister, Local: true, Description: "Generates a new password, and ends the user's sessions.",
			Parameters: []model.Field{userName}, Results: userPassword},
		{Name: functionToken, Right: model.RightAdminister, Local: true, Description: "Creates an API token that acts as a user. Removing the user revokes it.",
			Parameters: []model.Field{userName, {Name: "lifetime", Type: model.TypeDuration, Optional: true, Description: "How long the token is valid, by default 2160h."}},
			Results: []model.Field{
				{Name: "token", Type: model.TypeString, Secret: true, Description: "The API token, to be sent as Authorization: Bearer TOKEN. It is shown only once."},
				{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
			}},
		{Name: functionAudit, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Lists the rows of the tenant's audit log, as the function audit of /system does.",
			Parameters: audit.AuditFunctions[0].Parameters, Results: []model.Field{
				{Name: "rows", Type: model.TypeTable, Description: "seq, time, who, operation, path, name, what, outcome and request."},
				{Name: "more", Type: model.TypeBool, Description: "Whether more rows match than were returned."},
			}},
		{Name: functionTunnels, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Lists the tunnels into the tenant's network, oldest first.",
			Parameters: audit.TunnelParameters, Results: audit.TunnelResults},
	},
}
