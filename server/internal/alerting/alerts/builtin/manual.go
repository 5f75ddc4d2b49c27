package builtin

// RaisedWhen says when each of the Definitions raises an alert. The manual's list of built-in alerts
// is generated from it, so the texts are Markdown with links relative to docs/reference. They are
// not settings: nodes do not store them, and they can be reworded freely.
var RaisedWhen = map[string]string{
	"link-down":            "A link to a provider is down.",
	NodeCloned:             "[Several machines](clones.md) have the ID of a linked node, and no administrator has chosen one.",
	"peer-outdated":        "A linked node is [more than one release behind](federation.md#mixed-versions) this one.",
	"uplink-down":          "A link to a consumer is down. The alert is listed only on this node.",
	DeviceDown:             "A device is misconfigured, or its [polls fail](devices.md#one-failed-poll) or get no response, or an MQTT device is [offline](mqtt-availability.md).",
	BlindLimit:             "A value that a limit or a check watches was good, and [has been bad, gone or silent](blind-limits.md) for longer than is normal for it.",
	DeviceAlarm:            "A device reports [an alarm of its own](alerts.md#device-alarms).",
	"disk-full":            "The node's disk is full, or the node refuses events for lack of space.",
	NotStored:              "A node below [cannot store alerts](alerts.md#nodes-that-cannot-store-alerts).",
	memoryLow:              "The node needs 80 % of its [memory limit](operations.md#memory-limit) for a minute, or reaches 85 %. The alert clears after 5 minutes below 75 %, or once the node has more memory.",
	outOfMemory:            "The node has started after it was probably [killed for lack of memory](operations.md#memory-limit). The alert clears after 10 minutes.",
	"host-disk-full":       "A file system of a `host` device is 95 % full, or reaches the threshold of [its check](checks.md#alerts).",
	"certificate-expiring": "The node's root CA, its API certificate from files, or a monitored server's certificate expires within 14 days.",
	"backup-failed":        "The latest backup failed.",
	"backup-incomplete":    "The latest backup has the settings, but had to [leave out events or history](operations.md#scheduled-backups).",
	"cluster-degraded": "A member of the [cluster](failover.md) is down or [cannot reach another](failover.md#missing-network-paths), " +
		"or its fault tolerance is lost.",
	"cluster-diverged":    "A cluster member holds other data than the rest.",
	"history-limited":     "A limit or a disk error keeps variables or samples out of [history](history.md#storage).",
	"settings-damaged":    "A stored setting [fails its checksum](operations.md#damaged-settings).",
	"history-overwritten": "A sender [keeps replacing its own readings](history-corrections.md#correct-a-reading) within seconds.",
	"history-retention":   "The disk budget of history is too small for a policy's retention, or soon will be.",
	"history-left-out":    "A copy, remote write, sink or metrics receiver leaves out variables. The alert clears 2 minutes after that ends.",
	"broker-blocked":      "An MQTT client [keeps sending a refused message](broker.md#bridge-another-broker), or `max_devices` keeps a device out.",
	SenderProblem:         "A known sender [keeps losing data](senders.md#the-alert), or its token is about to expire.",
	"upgrade-failed":      "A [roll-out](fleet-upgrades.md#when-it-stops) has stopped, or a node cannot use its downloaded version.",
	rolloutHeld:           "The roll-out of a [staged assignment](staged-assignments.md#when-it-stops-or-pauses) has stopped or paused.",
	"sink-set-aside":      "A sink holds [records that its destination refuses](sinks.md#refused-records).",
	"clock-skew":          "A provider's [clock](clocks.md) differs by more than 30 s.",
	"events-lost":         "A provider dropped events before they were copied.",
	"definition-failing":  "A definition below `/alerts` or a [model](models.md) below `/models` cannot be evaluated.",
	"channel-failing":     "A [channel or heartbeat](notifications.md) cannot deliver.",
	"desk-failing":        "A [service desk](service-desks.md#when-it-fails) cannot create or update a ticket.",
	"directory-failing":   "An LDAP directory [fails its check](ldap.md#when-the-directory-fails).",
	"pagerduty-failing":   "[Acknowledgements](service-desks.md#acknowledging-in-pagerduty) do not come back from PagerDuty.",
	"route-failing":       "A route names a channel that is gone, has only disabled ones, or can match no alert.",
	"nobody-on-call":      "A [rota](on-call.md) has no user on call who can be notified.",
	"author-lost": "A maintenance window, a scheduled report or a task with a trigger cannot act, " +
		"because its author is gone or has lost the rights. Or a published status page has lost a device.",
	"report-failing": "A [scheduled report](reports.md#retries-and-expiry) is not stored, or has not reached a recipient.",
	IncidentWaiting: "An [incident](incidents.md#paging) waits while none of its alerts pages at its severity, " +
		"or is escalated to this node. Maintenance does not cover it.",
	"incident-policy-failing": "An [incident policy](incidents.md#policies) cannot work.",
	"alert-log":               "An entry is written to the [alert log](events.md#the-alert-log). The alert clears after an hour.",
	Checks:                    "A [check](checks.md) of a device is at its warning or critical level.",
	External:                  "Another system, such as Alertmanager, reports an alert.",
}
