package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// AlertExplanation says what each route has done about an alert.
type AlertExplanation struct {
	Alert           Alert             `json:"alert" doc:"Its latest state."`
	Closed          bool              `json:"closed" doc:"It is no longer open."`
	Summary         string            `json:"summary" example:"No route takes it." doc:"The answer in one sentence."`
	Routes          []AlertRouting    `json:"routes" nullable:"false" doc:"The routes of this node and of those below it; unmatched ones last."`
	OtherDeliveries []AlertDelivery   `json:"other_deliveries,omitempty" nullable:"false" doc:"Deliveries that belong to none of routes, such as those of a removed route or an older release."`
	Gaps            []AlertRoutingGap `json:"gaps,omitempty" nullable:"false" doc:"What the answer lacks."`
}

// AlertRouting is what one route has done about an alert.
type AlertRouting struct {
	Route        string          `json:"route" doc:"The route's path."`
	Node         string          `json:"node" doc:"The node that has the route."`
	State        string          `json:"state" example:"held" doc:"notified, failing, sent, pending, held, skipped, unmatched or unknown."`
	Reason       string          `json:"reason,omitempty" example:"shelved" doc:"Why it sends nothing, or nothing more."`
	Text         string          `json:"text,omitempty" doc:"The reason as a clause."`
	Assumed      bool            `json:"assumed,omitempty" doc:"Nothing was recorded, and the reason follows from the present settings."`
	Window       string          `json:"window,omitempty" doc:"The path of the maintenance window."`
	Cause        string          `json:"cause,omitempty" doc:"The ID of the root-cause alert."`
	CauseMessage string          `json:"cause_message,omitempty" doc:"The message of that alert."`
	Deliveries   []AlertDelivery `json:"deliveries,omitempty" nullable:"false" doc:"Oldest first."`
	Next         []AlertNextStep `json:"next,omitempty" nullable:"false" doc:"What it will send unless the alert changes, earliest first."`
}

// AlertDelivery is one notification to one channel.
type AlertDelivery struct {
	Time     string `json:"time" doc:"The time of its outcome."`
	Channel  string `json:"channel" doc:"The channel's path."`
	Event    string `json:"event" example:"raised" doc:"The notification's event."`
	Outcome  string `json:"outcome" doc:"queued, retrying, delivered or failed."`
	Detail   string `json:"detail,omitempty" doc:"The receiver's answer, or the error."`
	Fallback bool   `json:"fallback,omitempty" doc:"It is the copy of a notification that failed or was late."`
}

// AlertNextStep is a notification that is yet to come.
type AlertNextStep struct {
	Time    string `json:"time" doc:"The earliest time at which it is sent."`
	Channel string `json:"channel" doc:"The channel's path."`
	Event   string `json:"event" example:"escalated" doc:"The notification's event, or fallback."`
}

// AlertRoutingGap is something that an explanation lacks.
type AlertRoutingGap struct {
	Node   string `json:"node" doc:"The node that it concerns."`
	Reason string `json:"reason" doc:"unreachable, too-old, not-visible, unsearched or truncated."`
	Text   string `json:"text" doc:"The same as a sentence."`
}

// AlertExplanationOf converts an explanation.
func AlertExplanationOf(m *apiv1.ExplainAlertResponse) AlertExplanation {
	e := AlertExplanation{AlertOf(m.GetAlert()), m.GetClosed(), m.GetSummary(), []AlertRouting{}, alertDeliveriesOf(m.GetOtherDeliveries()), nil}
	for _, r := range m.GetRoutes() {
		routing := AlertRouting{
			Route: r.GetRoute(), Node: r.GetNode(), State: r.GetState(), Reason: r.GetReason(), Text: r.GetText(), Assumed: r.GetAssumed(),
			Window: r.GetWindow(), Cause: r.GetCause(), CauseMessage: r.GetCauseMessage(), Deliveries: alertDeliveriesOf(r.GetDeliveries()),
		}
		for _, step := range r.GetNext() {
			routing.Next = append(routing.Next, AlertNextStep{step.GetTime(), step.GetChannel(), step.GetEvent()})
		}
		e.Routes = append(e.Routes, routing)
	}
	for _, g := range m.GetGaps() {
		e.Gaps = append(e.Gaps, AlertRoutingGap{g.GetNode(), g.GetReason(), g.GetText()})
	}
	return e
}

func alertDeliveriesOf(list []*apiv1.AlertDelivery) (converted []AlertDelivery) {
	for _, d := range list {
		converted = append(converted, AlertDelivery{d.GetTime(), d.GetChannel(), d.GetEvent(), d.GetOutcome(), d.GetDetail(), d.GetFallback()})
	}
	return converted
}

type alertExplanationAnswer struct{ Body AlertExplanation }

func (h *Handler) addAlertExplanation() {
	register(h, operation{
		id: "explainAlert", tag: "alerts", method: http.MethodGet, path: "/alerts/{id}/explanation", summary: "Explain who was notified of an alert, or why not",
		description: "For an open or a closed alert. It has only the routes, channels, maintenance windows and root causes that the caller may see.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *AlertParameter) (*alertExplanationAnswer, error) {
		explained, err := h.cfg.Alerts.ExplainAlert(ctx, &apiv1.ExplainAlertRequest{Id: in.ID})
		return &alertExplanationAnswer{AlertExplanationOf(explained)}, err
	})
}
