package rest

import "banyan/proto/apiv1"

// Incident groups alerts under one owner, with one timeline.
type Incident struct {
	ID             string          `json:"id" doc:"The same on every tier."`
	Title          string          `json:"title" doc:"What is wrong."`
	State          string          `json:"state" doc:"open, acknowledged, mitigated or resolved."`
	Severity       string          `json:"severity" doc:"From debug to critical."`
	Owner          string          `json:"owner" doc:"The user who is responsible, or empty."`
	Alerts         []string        `json:"alerts" nullable:"false" doc:"The IDs of its alerts, with those of the incidents that it includes."`
	Ticket         string          `json:"ticket" doc:"The number of its ticket, or empty."`
	TicketDetail   *IncidentTicket `json:"ticket_detail,omitempty" doc:"Present once a desk has claimed it."`
	ActiveAlerts   uint32          `json:"active_alerts" doc:"How many alerts are not known to have ended."`
	Node           string          `json:"node" doc:"The node where it lives."`
	NodeID         string          `json:"node_id" doc:"The ID of that node."`
	Via            []string        `json:"via,omitempty" nullable:"false" doc:"The route to that node, nearest first."`
	Path           string          `json:"path" doc:"Of its context."`
	OpenedAt       string          `json:"opened_at,omitempty" format:"date-time" doc:"When it was opened."`
	OpenedBy       string          `json:"opened_by" doc:"A user, or a policy."`
	Updated        string          `json:"updated,omitempty" format:"date-time" doc:"When its latest entry arrived at its node."`
	AcknowledgedAt string          `json:"acknowledged_at,omitempty" format:"date-time" doc:"When a user first responded."`
	MitigatedAt    string          `json:"mitigated_at,omitempty" format:"date-time" doc:"When it was mitigated."`
	ResolvedAt     string          `json:"resolved_at,omitempty" format:"date-time" doc:"When it was resolved."`
	Reopened       uint32          `json:"reopened,omitempty" doc:"How often it was reopened."`
	Unknown        bool            `json:"unknown" doc:"Its node is unreachable, so this is the last known state."`
	UnknownReason  string          `json:"unknown_reason,omitempty" doc:"Which node, and since when."`
	Includes       []string        `json:"includes,omitempty" nullable:"false" doc:"The incidents that were merged into it."`
	PartOf         string          `json:"part_of,omitempty" doc:"The incident that stands for it in lists."`
	Escalated      bool            `json:"escalated,omitempty" doc:"It waits for a tier above its node to acknowledge it."`
	EscalatedHere  bool            `json:"escalated_here,omitempty" doc:"That tier is this node."`
	Pending        uint32          `json:"pending,omitempty" doc:"Entries that were written here and wait for its node."`
	PendingState   string          `json:"pending_state,omitempty" doc:"The state that those would give it, if that is another one."`
	Undelivered    uint32          `json:"undelivered,omitempty" doc:"Entries that were written here and will not arrive."`
	MayAct         bool            `json:"may_act" doc:"By the caller's rights at this node."`
}

// IncidentOf converts an incident.
func IncidentOf(m *apiv1.Incident) Incident {
	return Incident{
		ID: m.GetId(), Title: m.GetTitle(), State: m.GetState(), Severity: m.GetSeverity(), Owner: m.GetOwner(),
		Alerts: append([]string{}, m.GetAlerts()...), Ticket: m.GetTicket().GetNumber(),
		TicketDetail: incidentTicketOf(m.GetTicket()), ActiveAlerts: m.GetActiveAlerts(), Node: m.GetNode(), NodeID: m.GetNodeId(),
		Via: m.GetVia(), Path: m.GetPath(), OpenedAt: m.GetOpenedAt(), OpenedBy: m.GetOpenedBy(), Updated: m.GetUpdated(),
		AcknowledgedAt: m.GetAcknowledgedAt(), MitigatedAt: m.GetMitigatedAt(), ResolvedAt: m.GetResolvedAt(),
		Reopened: m.GetReopened(), Unknown: m.GetUnknown(), UnknownReason: m.GetUnknownReason(), Includes: m.GetIncludes(),
		PartOf: m.GetPartOf(), Escalated: m.GetEscalated(), EscalatedHere: m.GetEscalatedHere(), Pending: m.GetPending(),
		PendingState: m.GetPendingState(), Undelivered: m.GetUndelivered(), MayAct: m.GetMayAct(),
	}
}

// IncidentTicket is an incident's ticket at a service desk.
type IncidentTicket struct {
	Holder   string `json:"holder" doc:"Identifies the one desk that may create and update it."`
	Desk     string `json:"desk" doc:"That desk's name."`
	Node     string `json:"node" doc:"That desk's node."`
	Number   string `json:"number,omitempty" doc:"Absent until it is created."`
	URL      string `json:"url,omitempty" doc:"Its page, with http or https."`
	Status   string `json:"status,omitempty" doc:"In the desk's own words."`
	Assignee string `json:"assignee,omitempty" doc:"Who has it at the desk."`
	Problem  string `json:"problem,omitempty" doc:"Why it is not up to date."`
}

func incidentTicketOf(m *apiv1.IncidentTicket) *IncidentTicket {
	if m == nil {
		return nil
	}
	return &IncidentTicket{
		Holder: m.GetHolder(), Desk: m.GetDesk(), Node: m.GetNode(), Number: m.GetNumber(), URL: m.GetUrl(), Status: m.GetStatus(),
		Assignee: m.GetAssignee(), Problem: m.GetProblem(),
	}
}

// IncidentAlert is an alert of an incident.
type IncidentAlert struct {
	ID             string `json:"id" doc:"The alert's ID."`
	Incident       string `json:"incident" doc:"The incident to which it was added."`
	Path           string `json:"path" doc:"What it is about."`
	Variable       string `json:"variable,omitempty" doc:"The variable that raised it."`
	Label          string `json:"label,omitempty" doc:"The name of its subject for people."`
	Node           string `json:"node" doc:"The node that raised it."`
	Severity       string `json:"severity" doc:"From debug to critical."`
	Message        string `json:"message" doc:"It may contain text from devices."`
	State          string `json:"state" doc:"active, cleared, withdrawn or unknown."`
	Since          string `json:"since" format:"date-time" doc:"When it was raised."`
	EndedAt        string `json:"ended_at,omitempty" format:"date-time" doc:"When it cleared or was withdrawn."`
	AcknowledgedBy string `json:"acknowledged_by,omitempty" doc:"Like alice@hq."`
}

func incidentAlertOf(m *apiv1.IncidentAlert) IncidentAlert {
	return IncidentAlert{
		ID: m.GetId(), Incident: m.GetIncident(), Path: m.GetPath(), Variable: m.GetVariable(), Label: m.GetLabel(),
		Node: m.GetNode(), Severity: m.GetSeverity(), Message: m.GetMessage(), State: m.GetState(), Since: m.GetSince(),
		EndedAt: m.GetEndedAt(), AcknowledgedBy: m.GetAcknowledgedBy(),
	}
}

// IncidentStep is one line of an incident's checklist.
type IncidentStep struct {
	Number    uint32 `json:"number" doc:"From 1."`
	Procedure string `json:"procedure" doc:"The name of its procedure."`
	Text      string `json:"text" doc:"What to do."`
	Command   string `json:"command,omitempty" doc:"What it offers to run."`
	DoneBy    string `json:"done_by,omitempty" doc:"Who did it."`
	DoneAt    string `json:"done_at,omitempty" format:"date-time" doc:"Absent unless it is done."`
	Pending   bool   `json:"pending,omitempty" doc:"That has not reached the incident's node."`
}

func incidentStepOf(m *apiv1.IncidentStep) IncidentStep {
	return IncidentStep{
		Number: m.GetNumber(), Procedure: m.GetProcedure(), Text: m.GetText(), Command: m.GetCommand(), DoneBy: m.GetDoneBy(),
		DoneAt: m.GetDoneAt(), Pending: m.GetPending(),
	}
}

// IncidentEntry is one line of a timeline.
type IncidentEntry struct {
	ID          string   `json:"id" doc:"Unique within its incident."`
	Incident    string   `json:"incident" doc:"This incident, or one that it includes."`
	Kind        string   `json:"kind" doc:"opened, note, state, owner, severity, title, alert, alert-change, merged, unmerged, escalated, procedure, done, undone, command, outcome, ticket, ticket-released or notified."`
	Written     string   `json:"written" format:"date-time" doc:"By the clock of the node where it was written."`
	Arrived     string   `json:"arrived,omitempty" format:"date-time" doc:"At the incident's node; absent for notified, and until it has."`
	By          string   `json:"by,omitempty" doc:"Like alice@hq; absent for what a node did."`
	Via         []string `json:"via,omitempty" nullable:"false" doc:"The nodes from where it was written to the incident's."`
	Summary     string   `json:"summary,omitempty" doc:"What happened, as a phrase; absent for a note."`
	Text        string   `json:"text,omitempty" doc:"A user's or a device's own words."`
	Value       string   `json:"value,omitempty" doc:"The new state, owner, severity or title, another incident's ID, or the command."`
	Alert       string   `json:"alert,omitempty" doc:"The ID of the alert that it is about."`
	Source      string   `json:"source,omitempty" doc:"Who wrote it at a service desk; by is then the desk's author."`
	Overruled   string   `json:"overruled,omitempty" doc:"Why it had no effect."`
	Pending     bool     `json:"pending,omitempty" doc:"It waits for the incident's node."`
	Undelivered string   `json:"undelivered,omitempty" doc:"Why it will not arrive."`
	Failed      bool     `json:"failed,omitempty" doc:"Of an outcome or a notification."`
}

func incidentEntryOf(m *apiv1.IncidentEntry) IncidentEntry {
	return IncidentEntry{
		ID: m.GetId(), Incident: m.GetIncident(), Kind: m.GetKind(), Written: m.GetWritten(), Arrived: m.GetArrived(), By: m.GetBy(),
		Via: m.GetVia(), Summary: m.GetSummary(), Text: m.GetText(), Value: m.GetValue(), Alert: m.GetAlert(), Source: m.GetSource(),
		Overruled: m.GetOverruled(), Pending: m.GetPending(), Undelivered: m.GetUndelivered(), Failed: m.GetFailed(),
	}
}

// IncidentPage is a part of the list of incidents.
type IncidentPage struct {
	Incidents   []Incident `json:"incidents" nullable:"false" doc:"Unresolved ones by severity, then resolved ones, newest first."`
	Total       uint32     `json:"total" doc:"On all pages."`
	Next        string     `json:"next,omitempty" doc:"Pass it as after for the next page."`
	Unreachable []string   `json:"unreachable,omitempty" nullable:"false" doc:"Nodes whose newest incidents may be missing."`
}

// IncidentDetail is an incident with its alerts, checklist and timeline.
type IncidentDetail struct {
	Incident    Incident        `json:"incident" doc:"As in a list."`
	Alerts      []IncidentAlert `json:"alerts" nullable:"false" doc:"In the order in which they joined."`
	Steps       []IncidentStep  `json:"steps" nullable:"false" doc:"Of its procedures."`
	Timeline    []IncidentEntry `json:"timeline" nullable:"false" doc:"Oldest first."`
	Included    []Incident      `json:"included" nullable:"false" doc:"The incidents that were merged into it, directly or not."`
	Warnings    []string        `json:"warnings,omitempty" nullable:"false" doc:"What the timeline may lack."`
	MoreEntries uint32          `json:"more_entries,omitempty" doc:"Entries that did not fit into 2 MiB: ask again with skip_entries."`
}

// IncidentDetailOf converts an incident with its alerts, checklist and timeline.
func IncidentDetailOf(m *apiv1.GetIncidentResponse) IncidentDetail {
	return IncidentDetail{
		Incident: IncidentOf(m.GetIncident()), Alerts: convertAll(m.GetAlerts(), incidentAlertOf), Steps: convertAll(m.GetSteps(), incidentStepOf),
		Timeline: convertAll(m.GetTimeline(), incidentEntryOf), Included: convertAll(m.GetIncluded(), IncidentOf),
		Warnings: m.GetWarnings(), MoreEntries: m.GetMoreEntries(),
	}
}

// IncidentOutcome is the result of opening an incident, or of an action on one.
type IncidentOutcome struct {
	Incident Incident `json:"incident" doc:"As this node knows it now."`
	Pending  bool     `json:"pending" doc:"The entry is stored here, and waits for the incident's node."`
	Warnings []string `json:"warnings,omitempty" nullable:"false" doc:"It was overruled, or did not reach some alerts or included incidents."`
}

// IncidentOutcomeOf converts the result of an action.
func IncidentOutcomeOf(m *apiv1.ActOnIncidentResponse) IncidentOutcome {
	return IncidentOutcome{IncidentOf(m.GetIncident()), m.GetPending(), m.GetWarnings()}
}

// convertAll converts a list. The result is never nil, so that JSON has an array.
func convertAll[M, D any](messages []M, convert func(M) D) []D {
	documents := make([]D, len(messages))
	for i, m := range messages {
		documents[i] = convert(m)
	}
	return documents
}
