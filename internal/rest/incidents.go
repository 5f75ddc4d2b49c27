package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Incidents answers the operations on incidents.
type Incidents interface {
	ListIncidents(context.Context, *apiv1.ListIncidentsRequest) (*apiv1.ListIncidentsResponse, error)
	GetIncident(context.Context, *apiv1.GetIncidentRequest) (*apiv1.GetIncidentResponse, error)
	OpenIncident(context.Context, *apiv1.OpenIncidentRequest) (*apiv1.OpenIncidentResponse, error)
	ActOnIncident(context.Context, *apiv1.ActOnIncidentRequest) (*apiv1.ActOnIncidentResponse, error)
}

type incidentsQuery struct {
	State string `query:"state" enum:"open,acknowledged,mitigated,resolved,all" doc:"By default all but resolved."`
	Path  string `query:"path" maxLength:"1024" example:"/sites/berlin" doc:"Only incidents that live, or have an alert, at or below this path."`
	Alert string `query:"alert" maxLength:"64" doc:"Only incidents that have this alert, or that it calls attention to."`
	Limit int32  `query:"limit" minimum:"0" maximum:"1000" doc:"The maximum number of incidents; 0 means 200."`
	After string `query:"after" maxLength:"512" doc:"The field next of the previous page."`
}

// IncidentParameter names an incident.
type IncidentParameter struct {
	ID string `path:"id" maxLength:"64" example:"q7m2xk4bda" doc:"The incident's ID, or a unique prefix of at least 4 characters."`
}

type incidentQuery struct {
	IncidentParameter
	SkipNotified bool  `query:"skip_notified" doc:"Leave out who was notified, which needs a search of all tiers."`
	SkipEntries  int32 `query:"skip_entries" minimum:"0" doc:"Leave out so many of the oldest entries."`
}

// NewIncident is an incident to open.
type NewIncident struct {
	_         struct{} `additionalProperties:"false"`
	Title     string   `json:"title" example:"Flooded basement" doc:"One line of at most 300 bytes."`
	Severity  string   `json:"severity,omitempty" example:"critical" doc:"By default the highest of the alerts, or error."`
	Alerts    []string `json:"alerts,omitempty" nullable:"false" doc:"The IDs of open alerts."`
	Note      string   `json:"note,omitempty" doc:"What is known so far; at most 8000 bytes."`
	Procedure string   `json:"procedure,omitempty" doc:"The name or path of a procedure of the incident's node."`
	At        string   `json:"at,omitempty" example:"/sites/berlin" doc:"Where the node is mounted at which it is to live, or a tenant; by default this node, or the caller's tenant."`
	Nonce     string   `json:"nonce,omitempty" maxLength:"255" doc:"A repeat with the same nonce opens no second incident."`
}

// IncidentAction is what a user does to an incident.
type IncidentAction struct {
	_      struct{} `additionalProperties:"false"`
	Action string   `json:"action" example:"note" doc:"note, acknowledge, mitigate, resolve, reopen, escalate or release-ticket; or with a value: assign, severity, title, add, merge, unmerge, attach, done, undo or run."`
	Value  string   `json:"value,omitempty" doc:"The owner, severity or title; the ID of an alert or of another incident; a procedure; a step's number; or a command."`
	Text   string   `json:"text,omitempty" doc:"The note, or a comment on another action; at most 8000 bytes."`
	Nonce  string   `json:"nonce,omitempty" maxLength:"255" doc:"A repeat with the same nonce adds no second entry."`

	Confirm bool `json:"confirm,omitempty" doc:"For run: wait for the device, and fail without ticking the step if it does not follow."`
}

type incidentActionRequest struct {
	IncidentParameter
	Body IncidentAction
}

type (
	newIncidentRequest    struct{ Body NewIncident }
	incidentsAnswer       struct{ Body IncidentPage }
	incidentAnswer        struct{ Body IncidentDetail }
	incidentOutcomeAnswer struct{ Body IncidentOutcome }
)

func (h *Handler) addIncidents() {
	register(h, operation{
		id: "listIncidents", tag: "incidents", method: http.MethodGet, path: "/incidents", summary: "List the incidents of all tiers",
		description: "One that was merged into another is listed as part of that.", problems: []problemCase{badRequest},
	}, func(ctx context.Context, in *incidentsQuery) (*incidentsAnswer, error) {
		page, err := h.cfg.Incidents.ListIncidents(ctx, &apiv1.ListIncidentsRequest{
			State: in.State, Path: in.Path, Alert: in.Alert, Limit: uint32(max(in.Limit, 0)), After: in.After,
		})
		return &incidentsAnswer{IncidentPage{convertAll(page.GetIncidents(), IncidentOf), page.GetTotal(), page.GetNext(), page.GetUnreachable()}}, err
	})

	register(h, operation{
		id: "openIncident", tag: "incidents", method: http.MethodPost, path: "/incidents", summary: "Open an incident",
		description: "If the caller may not open it at this node, it is opened at the node of its alerts.", problems: changeProblems(tooLarge, wrongType),
	}, func(ctx context.Context, in *newIncidentRequest) (*incidentOutcomeAnswer, error) {
		n := &in.Body
		opened, err := h.cfg.Incidents.OpenIncident(ctx, &apiv1.OpenIncidentRequest{
			Title: n.Title, Severity: n.Severity, Alerts: n.Alerts, Note: n.Note, Procedure: n.Procedure, At: n.At, Nonce: n.Nonce,
		})
		return &incidentOutcomeAnswer{IncidentOutcome{Incident: IncidentOf(opened.GetIncident())}}, err
	})

	register(h, operation{
		id: "getIncident", tag: "incidents", method: http.MethodGet, path: "/incidents/{id}", summary: "Read an incident and its timeline",
		description: "It has the alerts and entries of the incidents that were merged into it.", problems: []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *incidentQuery) (*incidentAnswer, error) {
		found, err := h.cfg.Incidents.GetIncident(ctx, &apiv1.GetIncidentRequest{Id: in.ID, SkipNotified: in.SkipNotified, SkipEntries: uint32(max(in.SkipEntries, 0))})
		return &incidentAnswer{IncidentDetailOf(found)}, err
	})

	register(h, operation{
		id: "actOnIncident", tag: "incidents", method: http.MethodPost, path: "/incidents/{id}/actions", summary: "Add a note to an incident, or change it",
		description: "While the incident's node is unreachable the entry is pending, and this node retries for 7 days. A command is never queued.",
		problems:    changeProblems(tooLarge, wrongType),
	}, func(ctx context.Context, in *incidentActionRequest) (*incidentOutcomeAnswer, error) {
		a := &in.Body
		done, err := h.cfg.Incidents.ActOnIncident(ctx, &apiv1.ActOnIncidentRequest{Id: in.ID, Action: a.Action, Value: a.Value, Text: a.Text, Nonce: a.Nonce, Confirm: a.Confirm})
		return &incidentOutcomeAnswer{IncidentOutcomeOf(done)}, err
	})
}
