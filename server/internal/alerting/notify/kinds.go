package notify

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/explanation"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/runas"
)

// Kinds of contexts.
const (
	KindWebhook      = "webhook"
	KindEmail        = "email"
	KindAlertmanager = "alertmanager"
	KindXMPP         = "xmpp"
	KindHeartbeat    = "heartbeat"
	KindRoute        = "route"
)

func isChannel(kind string) bool {
	switch kind {
	case KindWebhook, KindEmail, KindAlertmanager, KindXMPP:
		return true
	}
	return false
}

// Settings of channels.
const (
	settingEnabled   = "enabled"
	settingTimeout   = transport.SettingTimeout
	settingRetryFor  = "retry_for"
	settingRateLimit = "rate_limit"
)

// Settings of routes.
const (
	settingChannel          = "channel"
	settingSeverity         = "severity"
	settingTags             = "tags"
	settingLabels           = "labels"
	settingPaths            = "paths"
	settingDefinitions      = "definitions"
	settingSchedule         = "schedule"
	settingTimezone         = "timezone"
	settingGroupBy          = "group_by"
	settingGroupWait        = "group_wait"
	settingGroupInterval    = "group_interval"
	settingGather           = "gather"
	settingCombine          = "combine"
	settingRepeat           = "repeat"
	settingEscalate         = "escalate"
	settingFallback         = "fallback"
	settingFallbackAfter    = "fallback_after"
	settingSendAcknowledged = "send_acknowledged"
	settingUnknownAfter     = "unknown_after"
	settingSendResolved     = "send_resolved"
)

// Functions of channels.
const (
	functionTest       = "test"
	functionPreview    = "preview"
	functionDeliveries = "deliveries"
	functionResend     = "resend"
)

// address is a setting that decides where alerts go or who can read them on the way.
func address(name, standard, description string) model.Setting {
	s := model.Setting{Name: name, Means: model.HoldsAddress, Type: model.TypeString, Right: model.RightAdminister, Description: description}
	if standard != "" {
		s.Default = model.String(standard)
	}
	return s
}

func secret(name, description string) model.Setting {
	s := address(name, "", description)
	s.Secret = true
	return s
}

// wordingSettings returns the settings for the text of messages, with a default time zone. Webhooks
// use UTC, since a program may read them.
func wordingSettings(zone string) []model.Setting {
	return []model.Setting{
		model.TextOption(message.SettingTitle, model.Plain, "Go template of the title or subject, like {{.Severity}}: {{.Alert.Message}}. Empty uses the default."),
		model.TextOption(message.SettingText, model.Plain, "Go template of the plain text. Empty lists the alerts."),
		model.Option(message.SettingTimezone, model.Plain, model.String(zone), "The time zone of the times in messages, like Europe/Berlin. Local is the node's."),
		model.TextOption(settingRateLimit, model.Plain, "The most messages in a period, like 10/1m. What it holds back is sent as one digest. Empty is the documented limit of the service, if it has one."),
		personalSetting,
	}
}

const stopsNotifications = "its notifications are no longer sent"

// channelSchema declares a kind of channel. Only one that connects through package egress can be kept from
// the node's own host, so only that is for tenants and for the node above.
func channelSchema(kind, description string, usesEgress bool, form model.Form, own ...model.Setting) model.Schema {
	tenants := model.Refused
	if usesEgress {
		tenants = model.Allowed
	}
	return model.Schema{
		Traits: model.Traits{
			Status: model.ByServiceState, Sends: model.SendsNotifications, Stops: stopsNotifications,
			Tenants: tenants, Displays: model.ShowsState, Undo: model.Allowed, OverLinks: usesEgress, Watches: true, Addressed: true,
		},
		Kind: kind, Description: description, Form: slices.Concat(form, channelForm),
		Settings: slices.Concat(own, []model.Setting{
			address(transport.SettingCA, "", "Certificates to trust instead of the system's, as PEM."),
			address(message.SettingConsoleURL, "", "The console's address in links, like https://banyan.example.com. Empty is this node's, or the tenant's; none leaves links out."),
			model.Option(settingEnabled, model.Plain, model.Bool(true), "If false, notifications fail at once and go to the route's fallback channel."),
			model.Option(settingTimeout, model.Plain, model.Duration(10*time.Second), "How long one attempt may take, 100ms to 5m."),
			model.Option(settingRetryFor, model.Retention, model.Duration(24*time.Hour), "How long a notification is retried, 1s to 720h."),
		}),
		Variables: []model.Variable{
			{Name: "state", Type: model.TypeString, Description: "idle (nothing sent since the start), ok (also once its settings are repaired), failing or disabled."},
			{Name: "detail", Type: model.TypeString, Description: "Why it is failing."},
			{Name: "queued", Type: model.TypeInt64, Description: "Notifications that are waiting."},
			{Name: "delivered", Type: model.TypeInt64, Description: "Notifications delivered since the node started."},
			{Name: "failed", Type: model.TypeInt64, Description: "Notifications given up since the node started."},
			{Name: "last_delivery", Type: model.TypeTime, Description: "When a notification was last delivered."},
			{Name: "used_by", Type: model.TypeString, Description: "The routes and heartbeats that name it."},
		},
		Functions: channelFunctions,
	}
}

// withAuthor adds the settings that name who has set the destination.
func withAuthor(s model.Schema) model.Schema {
	s.Settings = slices.Concat(s.Settings, runas.Settings)
	return s
}

var channelFunctions = []model.Function{
	{Name: functionTest, Right: model.RightOperate, Description: "Sends a test notification now, once, and fails if the receiver does not accept it.",
		Results: []model.Field{
			{Name: "outcome", Type: model.TypeString, Description: "The receiver's answer. It begins with delivered only if that is known, and otherwise with accepted."},
			{Name: "took", Type: model.TypeDuration, Description: "How long it took."},
		}},
	{Name: functionPreview, Right: model.RightView, Idempotent: true, Description: "Shows what would be sent for a sample alert, without sending it.",
		Parameters: []model.Field{
			{Name: "event", Type: model.TypeString, Optional: true, Description: "raised (the default), escalated, reminder, unknown, known, acknowledged, resolved, withdrawn or digest."},
			{Name: "severity", Type: model.TypeString, Optional: true, Description: "Of the sample, by default critical."},
			{Name: "message", Type: model.TypeString, Optional: true, Description: "Of the sample."},
		},
		Results: []model.Field{
			{Name: "title", Type: model.TypeString, Description: "The title or subject."},
			{Name: "text", Type: model.TypeString, Description: "The plain text."},
			{Name: "body", Type: model.TypeString, Description: "The request body or the mail, with secrets masked."},
		}},
	{Name: functionDeliveries, Right: model.RightView, Idempotent: true, Description: "Lists the channel's notifications and their outcomes, newest first.",
		Parameters: []model.Field{
			{Name: "alert", Type: model.TypeString, Optional: true, Description: "Only those about this alert: its ID, or the start of it."},
			{Name: "limit", Type: model.TypeInt64, Optional: true, Description: "How many to list, 1 to 1000, by default 50."},
		},
		Results: []model.Field{
			{Name: "deliveries", Type: model.TypeTable, Description: "The outcome is queued, retrying, delivered or failed."},
			{Name: "total", Type: model.TypeInt64, Description: "How many there are, including those beyond the limit."},
		}},
	{Name: functionResend, Right: model.RightOperate, Description: "Retries the queue now, and sends a reminder of the active alerts that were routed to this channel.",
		Results: []model.Field{{Name: "alerts", Type: model.TypeInt64, Description: "How many alerts the reminder has."}}},
}

var webhookSchema = channelSchema(KindWebhook, "A channel that posts notifications over HTTP: to your own service, Slack, Teams, Discord, Mattermost, Google Chat, Telegram, ntfy, PagerDuty or Twilio.", true, webhookForm,
	slices.Concat([]model.Setting{
		address(transport.SettingURL, "", "The http:// or https:// address. Everyone who may view the channel can read it."),
		secret(transport.SettingSecretURL, "Instead of url, for an address that is a credential, as with Slack and Teams."),
		address(transport.SettingPreset, transport.PresetBanyan, "The payload: banyan, slack, teams, discord, mattermost, google-chat, telegram, ntfy, pagerduty or twilio."),
		secret(transport.SettingToken, "The bearer token (banyan, ntfy), the bot token (telegram) or the integration key (pagerduty)."),
		address(transport.SettingTo, "", "The chat (telegram), the topic (ntfy), or phone numbers separated by commas (twilio)."),
		address(transport.SettingFrom, "", "The sender's phone number or name, or the SID of a messaging service (twilio)."),
		secret(transport.SettingSigningKey, "Signs each request with HMAC-SHA256, as the Standard Webhooks specification describes."),
		address(transport.SettingUsername, "", "For HTTP basic authentication, or the account SID (twilio)."),
		secret(transport.SettingPassword, "For HTTP basic authentication, or the auth token (twilio)."),
		secret(transport.SettingHeaders, "Further headers, one Name: value a line."),
		address(transport.SettingTemplate, "", "Go template of the whole body, instead of the preset's. Values are escaped for content_type."),
		address(transport.SettingContentType, transport.MediaJSON, "The media type of template."),
	}, wordingSettings("UTC"))...)

var emailSchema = channelSchema(KindEmail, "A channel that sends notifications as mail through an SMTP server.", true, emailForm,
	slices.Concat([]model.Setting{
		address(transport.SettingServer, "", "HOST or HOST:PORT. The default port is 587 for starttls, 465 for tls and 25 for none."),
		address(transport.SettingTLS, transport.TLSStartTLS, "starttls (required, not opportunistic), tls (from the first byte) or none.").WeakenedBy("none"),
		address(transport.SettingFrom, "", "The sender's address."),
		address(transport.SettingTo, "", "Up to 100 recipients, separated by commas."),
		address(transport.SettingUsername, "", "For SMTP authentication, which needs TLS."),
		secret(transport.SettingPassword, "For SMTP authentication."),
		address(transport.SettingOAuthURL, "", "The token endpoint of OAuth 2. With it, username signs in by XOAUTH2 instead of a password."),
		address(transport.SettingOAuthClient, "", "The client ID for OAuth 2."),
		secret(transport.SettingOAuthSecret, "The client secret for OAuth 2."),
		secret(transport.SettingOAuthRefresh, "The refresh token, as for Gmail. Empty uses client credentials, as for Microsoft 365."),
		address(transport.SettingOAuthScope, "", "The scope of client credentials. Empty is https://outlook.office365.com/.default."),
	}, wordingSettings("Local"))...)

// The XMPP client library dials by itself.
var xmppSchema = channelSchema(KindXMPP, "A channel that sends notifications as XMPP (Jabber) messages to users and rooms.", false, xmppForm,
	slices.Concat([]model.Setting{
		address(transport.SettingUsername, "", "The account that sends, like banyan@example.com."),
		secret(transport.SettingPassword, "The account's password."),
		address(transport.SettingTo, "", "Up to 100 users, like ops@example.com, separated by commas."),
		address(transport.SettingRooms, "", "Up to 100 group chats, like control@conference.example.com, separated by commas."),
		address(transport.SettingServer, "", "HOST or HOST:PORT. Empty finds the server by the account's domain."),
		address(transport.SettingTLS, transport.TLSStartTLS, "starttls (required, not opportunistic) or tls (from the first byte)."),
	}, wordingSettings("Local"))...)

var alertmanagerSchema = channelSchema(KindAlertmanager, "A channel that posts alerts to Prometheus Alertmanager.", true, alertmanagerForm,
	address(transport.SettingURL, "", "Alertmanager's address, like http://alertmanager.example.com:9093."),
	address(transport.SettingUsername, "", "For HTTP basic authentication."),
	secret(transport.SettingPassword, "For HTTP basic authentication."),
	secret(transport.SettingToken, "A bearer token."),
	secret(transport.SettingHeaders, "Further headers, one Name: value a line."))

var routeSchema = model.Schema{
	Kind: KindRoute, Description: "Chooses which alerts of this node and of the nodes below it go to which channels.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: stopsNotifications,
		Tenants: model.Allowed, Displays: model.ShowsState, Undo: model.Allowed, Alerting: true, Watches: true,
	},
	Form: routeForm,
	Settings: slices.Concat([]model.Setting{
		model.TextOption(settingChannel, model.Plain, "Paths of channels, rotas or users, separated by commas."),
		model.TextOption(settingSeverity, model.Plain, "The minimum severity: debug, info, notice, warning, error or critical. Empty is all."),
		model.TextOption(settingPaths, model.HoldsPathList|model.HoldsSubtrees, "Patterns of the contexts that alerts are about, separated by commas. A path without * includes all below it. Empty is all."),
		model.TextOption(settingDefinitions, model.HoldsPathList|model.HoldsSubtrees, "Patterns of alert definitions, like /**/alerts/hot. Empty is all."),
		model.TextOption(settingTags, model.Plain, "The tags of the contexts that alerts are about, like env=prod, floor!=2. Empty is all."),
		model.TextOption(settingLabels, model.Plain, "The labels of alerts, like check=port-down, check=port-errors. Empty is all."),
		model.TextOption(settingSchedule, model.Plain, "When it notifies, like mon-fri 08:00-18:00; sat 10:00-14:00. Empty is always."),
		model.Option(settingTimezone, model.Plain, model.String("Local"), "The time zone of schedule, like Europe/Berlin. Local is the node's."),
		model.Option(settingGroupBy, model.Plain, model.String("definition"), "What alerts in one notification share: definition, node, path, severity, alert, tags.NAME or labels.NAME, separated by commas."),
		model.Option(settingGroupWait, model.Plain, model.Duration(time.Second), "How long to wait for more alerts of a group."),
		model.Option(settingGroupInterval, model.Plain, model.Duration(5*time.Second), "The minimum time between notifications of a group."),
		model.Option(settingGather, model.Plain, model.Duration(2*time.Minute), "How long a site that comes back must be quiet before mail and chats get one summary of it. 0s sends each message at once."),
		model.Option(settingCombine, model.Plain, model.Bool(true), "Whether the alerts of one outage share an incident in PagerDuty. An unrelated critical alert still gets its own."),
		model.Option(settingRepeat, model.Plain, model.Duration(4*time.Hour), "The time between reminders of an active, unacknowledged alert. 0s sends none."),
		model.TextOption(settingEscalate, model.Plain, "Further channels, rotas or users for an alert that stays unacknowledged, like 15m /channels/oncall, 1h /channels/boss."),
		model.TextOption(settingFallback, model.Plain, "The channel, rota or user that gets a copy of a notification that fails or is late."),
		model.Option(settingFallbackAfter, model.Plain, model.Duration(30*time.Second), "How long a notification may wait before it counts as late."),
		model.Option(settingSendAcknowledged, model.Plain, model.Bool(true), "Whether acknowledgements are sent."),
		model.Option(settingSendResolved, model.Plain, model.Bool(true), "Whether the end of an alert is sent."),
		model.Option(settingUnknownAfter, model.Plain, model.Duration(time.Minute), "How long the input of an alert may be stale or bad before that is sent. 0s sends nothing."),
		model.Option(settingEnabled, model.Plain, model.Bool(true), "If false, the route sends only the acknowledgement and the end of what it has sent."),
	}, runas.Settings, standbySettings),
	Variables: []model.Variable{
		{Name: "state", Type: model.TypeString, Description: "ok, off-duty (outside its schedule, or on standby), failing or disabled."},
		{Name: "detail", Type: model.TypeString, Description: "Why it is failing, or what it names that is unknown."},
		{Name: "alerts", Type: model.TypeInt64, Description: "Open alerts that it matches."},
		{Name: "notifications", Type: model.TypeInt64, Description: "Notifications that it has queued since the node started."},
	},
	Functions: []model.Function{routeTestFunction, routeCheckFunction, explanation.Function, reportLinkFunction},
}
