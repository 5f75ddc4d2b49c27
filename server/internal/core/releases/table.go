package releases

import "banyan/model"

// The changes, in the order of their releases. Their numbers are not stored.
const (
	Checks Change = iota
	PrometheusNames

	AddedChecks
	Corrections
	PaddedNumbers
	OutageSummaries
	ExportConsent
	RelatedRules
	PersonalChannels
	TenantProbes
	BrokerSessions

	ShipperFormats
	StandardNames
	ExtendedIntake
	LinksAtTheAPI
	UpgradeRelay
	MQTTAvailability
	MQTTDevicesDown
	DurationsInSeconds
	DetectedProfiles
	CertificateChains
	SenderAndCloneAlerts
	NodeAlerts
	MissingPaths
	BrokerDeviceLimit
	RoutesReachSomebody
	Drills

	PatternsMatchPlainNames
	CursorLog
	LocalTimesInMessages
	BlindLimits
	RemoteChannels
	ChangeLog
	ExportedChanges
	StagedAssignments
	DirectoryAlert
	HistorySegments
)

var (
	off = model.Bool(false)
	on  = model.Bool(true)
)

var table = []Row{
	Checks: {
		Release: v030, Effect: SetByUpgrade, Kinds: []string{"checks"}, Settings: []string{"notify"}, Old: off,
		Sentence: "Checks raise alerts, but [notify nobody](#checks-that-notify-nobody) until you allow it.",
	},
	PrometheusNames: {
		Release: v030, Effect: SetOnNewNodes, Kinds: []string{"node"}, Settings: []string{"prometheus_names_default"}, Old: off, New: on,
		Sentence: "Scraped and pushed series keep their [old names](#prometheus-names) until you set `/system:prometheus_names`.",
	},

	AddedChecks: {
		Release: v040, Effect: SetByUpgrade, Kinds: []string{"checks"}, Settings: []string{"notify_new"}, Old: off,
		Sentence: "The built-in checks that were added later [notify nobody](#checks-that-notify-nobody) until you allow it.",
	},
	Corrections: {
		Release: v040, Effect: KeptByNode, Imposed: true, Kinds: []string{"history-policy"}, Settings: []string{"same_time"}, Old: model.String(""),
		Sentence: "Another value for the time of a stored reading [is kept beside it](reference/history-corrections.md#readings-that-share-a-time) " +
			"instead of replacing it, and sums over both warn, until a policy decides.",
	},
	PaddedNumbers: {
		Release: v040, Effect: KeptByNode, Imposed: true,
		Sentence: "A variable that was discovered as a number reads a padded number such as `08` as 8, and not as [an identifier](reference/payloads.md).",
	},
	OutageSummaries: {
		Release: v040, Effect: KeptByContext, Imposed: true, Kinds: []string{"route"}, Settings: []string{"gather"}, Old: model.Duration(0),
		Sentence: "A route sends each message at once, instead of [summaries of outages](reference/notifications.md#outages).",
	},
	ExportConsent: {
		Release: v040, Effect: KeptByContext, Imposed: true,
		Kinds: []string{"export"}, Settings: []string{"allow_incidents", "allow_probes", "allow_label"}, Old: off,
		Sentence: "An export grants incidents, inviting probes and changing the node's label only once [you agree](#exports-from-030-or-earlier).",
	},
	RelatedRules: {
		Release: v040, Effect: NeedsAllMembers,
		Sentence: "A rule of a user or a role can have `related`.",
	},
	PersonalChannels: {
		Release: v040, Effect: NeedsAllMembers,
		Sentence: "A route can name a rota or a user.",
	},
	TenantProbes: {
		Release: v040, Effect: NeedsAllMembers,
		Sentence: "A tenant can have probes.",
	},
	BrokerSessions: {
		Release: v040, Effect: NeedsAllMembers,
		Sentence: "A failover keeps the sessions and retained messages of the MQTT broker.",
	},

	ShipperFormats: {
		Release: v050, Effect: KeptByContext, Kinds: []string{"events", "kafka", "logfile", "nats", "syslog"}, Settings: []string{"shipper_formats"}, Old: off,
		Sentence: "A log or a device does not recognize the [formats of log shippers](reference/events.md#formats-of-shippers).",
	},
	StandardNames: {
		Release: v050, Effect: KeptByContext, Kinds: []string{"metrics-receiver"}, Settings: []string{"standard_names"}, Old: off,
		Sentence: "A receiver does not give OTLP metrics their [standard names](reference/opentelemetry.md).",
	},
	ExtendedIntake: {
		Release: v050, Effect: KeptByContext, Kinds: []string{"metrics-receiver"}, Settings: []string{"extended_intake"}, Old: off,
		Sentence: "A receiver rejects [deltas and native histograms](reference/pushed-histograms.md), which would count against its `max_series`.",
	},
	LinksAtTheAPI: {
		Release: v050, Effect: SetOnNewNodes, Kinds: []string{"links"}, Settings: []string{"accept_on_api"}, Old: off, New: on,
		Sentence: "The node accepts no links [at the address of its console](#links-at-the-https-address).",
	},
	UpgradeRelay: {
		Release: v050, Effect: KeptByNode,
		Sentence: "The node passes [upgrades](reference/fleet-upgrades.md) on to the sites below it only if it has a key for upgrades itself.",
	},
	MQTTAvailability: {
		Release: v050, Effect: KeptByNode, Imposed: true, Kinds: []string{"mqtt-broker"}, Settings: []string{"plain_data"}, Old: model.String("#"),
		Sentence: "A message such as `offline` at the broker is [plain data](reference/mqtt-availability.md#plain-data), and does not say that a device is down.",
	},
	MQTTDevicesDown: {
		Release: v050, Effect: NewFindings,
		Sentence: "An MQTT device that is [reported offline](reference/mqtt-availability.md) raises `device-down`. The loss of a gateway or of a steady connection is sent at once.",
	},
	DurationsInSeconds: {
		Release: v050, Effect: NewFindings,
		Sentence: "A definition that compares a duration with a number counts in seconds. It never fired before.",
	},
	DetectedProfiles: {
		Release: v050, Effect: NewFindings, Kinds: []string{"prometheus"}, Profiles: []string{"node-exporter", "windows-exporter"},
		Sentence: "A `prometheus` device without a profile gets the variables and checks of node_exporter or windows_exporter, and a `kafka` device checks for offline partitions.",
	},
	CertificateChains: {
		Release: v050, Effect: NewFindings, Checks: []string{"certificate-chain"},
		Sentence: "The check `certificate-chain` reports a CA or a redirecting server whose certificate expires soon.",
	},
	SenderAndCloneAlerts: {
		Release: v050, Effect: NewFindings, Alerts: []string{"sender-problem", "node-cloned"},
		Sentence: "The built-in alerts `sender-problem` and `node-cloned` are new.",
	},
	NodeAlerts: {
		Release: v050, Effect: NewFindings, Single: true,
		Alerts:   []string{"alerts-not-stored", "history-overwritten", "node-memory-low", "node-out-of-memory", "upgrade-failed"},
		Sentence: "The built-in alerts `alerts-not-stored`, `history-overwritten`, `node-memory-low`, `node-out-of-memory` and `upgrade-failed` are new.",
	},
	MissingPaths: {
		Release: v050, Effect: NewFindings, Single: true, Alerts: []string{"cluster-degraded"}, Finding: "network paths are missing: ",
		Sentence: "`cluster-degraded` also reports members that [cannot reach each other](reference/failover.md#missing-network-paths).",
	},
	BrokerDeviceLimit: {
		Release: v050, Effect: NewFindings, Single: true, Alerts: []string{"broker-blocked"}, Finding: "max_devices is reached",
		Sentence: "`broker-blocked` also reports that `max_devices` is reached.",
	},
	RoutesReachSomebody: {
		Release: v050, Effect: NeedsAllMembers,
		Sentence: "A route [skips a step that can reach nobody](reference/notifications.md#steps-that-reach-nobody), and [outlives its author](reference/notifications.md#when-the-author-leaves).",
	},
	Drills: {
		Release: v050, Effect: NeedsAllMembers,
		Sentence: "Operators can start [drills](reference/drills.md).",
	},

	PatternsMatchPlainNames: {
		Release: v060, Effect: NewFindings, Restored: true,
		Sentence: "A pattern for `__name__` also finds a pushed series by its [name without the unit](reference/opentelemetry.md).",
	},
	CursorLog: {
		Release: v060, Effect: NeedsAllMembers,
		Sentence: "Remote write and history sinks [write little to disk](reference/performance.md#disk-writes-with-options) to store their positions.",
	},
	LocalTimesInMessages: {
		Release: v060, Effect: KeptByContext, Kinds: []string{"email", "xmpp"}, Settings: []string{"timezone"}, Old: model.String("UTC"),
		Sentence: "A mail or XMPP channel gives times in UTC, instead of [the node's time zone](reference/notifications.md#times).",
	},
	BlindLimits: {
		Release: v060, Effect: NewFindings, Alerts: []string{"blind-limit"},
		Sentence: "The built-in alert [`blind-limit`](reference/blind-limits.md) is new. It also goes to the people and chats that its limit would reach.",
	},
	RemoteChannels: {
		Release: v060, Effect: NeedsAllMembers,
		Sentence: "A node above can [create channels](reference/standby.md#channels-from-above), if an export allows that.",
	},
	ChangeLog: {
		Release: v060, Effect: NeedsAllMembers,
		Sentence: "The node keeps what [changes of settings](reference/changes.md) replace, and can undo them.",
	},
	ExportedChanges: {
		Release: v060, Effect: KeptByContext, Kinds: []string{"export"}, Settings: []string{"allow_changes"}, Old: off,
		Sentence: "An export [shares no changes of settings](reference/changes.md#who-sees-a-change) until you agree.",
	},
	DirectoryAlert: {
		Release: v060, Effect: NewFindings, Alerts: []string{"directory-failing"},
		Sentence: "The built-in alert [`directory-failing`](reference/ldap.md#when-the-directory-fails) is new.",
	},
	HistorySegments: {
		Release: v060, Effect: NeedsAllMembers,
		Sentence: "History [writes finished blocks once](reference/history.md#files), into files of their own, and last values are compressed. Earlier releases cannot read either from then on.",
	},
	StagedAssignments: {
		Release: v060, Effect: NeedsAllMembers,
		Sentence: "A site runs the trial of a [staged assignment](reference/staged-assignments.md).",
	},
}
