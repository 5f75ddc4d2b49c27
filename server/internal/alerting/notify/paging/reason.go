package paging

// Reason says why something is sent, or is not. Its values are stored, and shown to users and programs.
type Reason string

// Why a message is sent.
const (
	ReasonNew              Reason = "new"
	ReasonWorse            Reason = "worse"
	ReasonUnattended       Reason = "unattended"
	ReasonUnreached        Reason = "unreached"
	ReasonRepeat           Reason = "repeat"
	ReasonSuppressionEnded Reason = "suppression-ended"
	ReasonUnacknowledged   Reason = "unacknowledged"
	ReasonNewChannel       Reason = "new-channel"
	ReasonHandover         Reason = "handover"
	ReasonInputLost        Reason = "input-lost"
	ReasonInputBack        Reason = "input-back"
)

// Why nothing is sent. An acknowledgement and an end are also reasons for one message each.
const (
	ReasonAcknowledged  Reason = "acknowledged"
	ReasonEnded         Reason = "ended"
	ReasonWithdrawn     Reason = "withdrawn"
	ReasonUpToDate      Reason = "up-to-date"
	ReasonHandled       Reason = "handled"
	ReasonShelved       Reason = "shelved"
	ReasonMaintenance   Reason = "maintenance"
	ReasonSuppressed    Reason = "suppressed" // by one of the two before
	ReasonUnmatched     Reason = "unmatched"
	ReasonDisabled      Reason = "disabled"
	ReasonGathered      Reason = "gathered"
	ReasonCombined      Reason = "combined"
	ReasonFlapping      Reason = "flapping"
	ReasonRecurring     Reason = "recurring"
	ReasonRootCause     Reason = "root-cause"
	ReasonAwaitingInput Reason = "awaiting-input"
	ReasonOffDuty       Reason = "off-duty"
	ReasonStandby       Reason = "standby"
	ReasonUnconfirmed   Reason = "unconfirmed"
	ReasonBeforeRoute   Reason = "before-route"
	ReasonDuringOutage  Reason = "during-outage"
	ReasonEndsNotSent   Reason = "ends-not-sent"
)

var reasonTexts = map[Reason]string{
	ReasonNew:              "the alert is new",
	ReasonWorse:            "the alert got worse",
	ReasonUnattended:       "nobody acknowledged it in time",
	ReasonUnreached:        "the step before can reach nobody",
	ReasonRepeat:           "it is still active and unacknowledged",
	ReasonSuppressionEnded: "its suppression has ended",
	ReasonUnacknowledged:   "its acknowledgement was taken back",
	ReasonNewChannel:       "the route has a new channel",
	ReasonHandover:         "somebody else is on call now",
	ReasonInputLost:        "its input is stale or bad",
	ReasonInputBack:        "its input is good again",

	ReasonAcknowledged:  "it is acknowledged",
	ReasonEnded:         "it has ended",
	ReasonWithdrawn:     "it was withdrawn",
	ReasonUpToDate:      "the receivers know its present state",
	ReasonHandled:       "it was acknowledged before the route could send it",
	ReasonShelved:       "it is shelved",
	ReasonMaintenance:   "a maintenance window covers it, or its check notifies nobody",
	ReasonSuppressed:    "it is shelved or in maintenance",
	ReasonUnmatched:     "the route no longer matches it",
	ReasonDisabled:      "the route is disabled",
	ReasonGathered:      "it will be in the summary of an outage",
	ReasonCombined:      "it is part of an outage, and has no incident of its own in PagerDuty",
	ReasonFlapping:      "it is flapping; people were told of an earlier occurrence or this one, and will hear how it has settled",
	ReasonRecurring:     "it has occurred twice, so people are sent its end only if it does not return soon",
	ReasonRootCause:     "the route reports its root cause instead",
	ReasonAwaitingInput: "its root cause has just ended, and it has had no input since",
	ReasonOffDuty:       "the route is off duty",
	ReasonStandby:       "the route notifies only while its node is cut off",
	ReasonUnconfirmed:   "only a stale mirror shows it, and its owner has not confirmed it",
	ReasonBeforeRoute:   "it had ended before the route took it",
	ReasonDuringOutage:  "it came and went while its site was unreachable",
	ReasonEndsNotSent:   "it has ended, and the route has send_resolved=false",
}

// Text is the reason as a clause, such as "it is shelved".
func (r Reason) Text() string {
	if text, known := reasonTexts[r]; known {
		return text
	}
	return string(r) // stored by a later release
}
