package displays

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"strings"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"connectrpc.com/connect"
)

// Alerts wraps the alerts API. In the answers to a display, it masks any text that an alert quotes
// from a channel or another destination. Other callers get the answers unchanged.
type Alerts struct {
	rest.Alerts
	Env controller.Env
}

var _ apiv1connect.AlertServiceHandler = Alerts{}

// Serve returns the module of the alerts API with a as the handler of its service.
func (a Alerts) Serve(m controller.Module) controller.Module {
	for i := range m.Services {
		if m.Services[i].Name == apiv1connect.AlertServiceName {
			m.Services[i].Handler = func(options ...connect.HandlerOption) (string, http.Handler) {
				return apiv1connect.NewAlertServiceHandler(a, options...)
			}
		}
	}
	return m
}

// ListAlerts returns a page of open alerts.
func (a Alerts) ListAlerts(ctx context.Context, q *apiv1.ListAlertsRequest) (*apiv1.ListAlertsResponse, error) {
	page, err := a.Alerts.ListAlerts(ctx, q)
	a.maskAll(ctx, page.GetAlerts())
	return page, err
}

// GetAlert returns an alert with its timeline.
func (a Alerts) GetAlert(ctx context.Context, q *apiv1.GetAlertRequest) (*apiv1.GetAlertResponse, error) {
	found, err := a.Alerts.GetAlert(ctx, q)
	if a.mask(ctx, found.GetAlert()) {
		for _, entry := range found.GetTimeline() {
			entry.Text = ""
		}
	}
	return found, err
}

// ExplainAlert is refused to a display: the answer consists of routes and the outcomes of deliveries.
func (a Alerts) ExplainAlert(ctx context.Context, q *apiv1.ExplainAlertRequest) (*apiv1.ExplainAlertResponse, error) {
	if auth.CallerOf(ctx).Principal.Scope.HidesAddresses() {
		return nil, model.Errorf(model.KindDenied, "a display cannot read who is notified of an alert")
	}
	return a.Alerts.ExplainAlert(ctx, q)
}

// GetAlertStats returns statistics, with some of the alerts.
func (a Alerts) GetAlertStats(ctx context.Context, q *apiv1.GetAlertStatsRequest) (*apiv1.AlertStats, error) {
	stats, err := a.Alerts.GetAlertStats(ctx, q)
	a.maskAll(ctx, stats.GetStale())
	for _, occurrence := range stats.GetSummary().GetAlerts() {
		a.mask(ctx, occurrence.GetAlert())
	}
	return stats, err
}

// WatchAlerts is StreamAlerts for gRPC.
func (a Alerts) WatchAlerts(ctx context.Context, q *apiv1.WatchAlertsRequest, to *connect.ServerStream[apiv1.WatchAlertsResponse]) error {
	return a.StreamAlerts(ctx, q, to.Send)
}

// StreamAlerts sends all open alerts and then their changes, until ctx ends.
func (a Alerts) StreamAlerts(ctx context.Context, q *apiv1.WatchAlertsRequest, send func(*apiv1.WatchAlertsResponse) error) error {
	return a.Alerts.StreamAlerts(ctx, q, func(part *apiv1.WatchAlertsResponse) error {
		a.maskAll(ctx, part.GetAlerts())
		return send(part)
	})
}

func (a Alerts) maskAll(ctx context.Context, list []*apiv1.Alert) {
	for _, m := range list {
		a.mask(ctx, m)
	}
}

// mask rewrites an alert whose text may quote something that the caller may not read, and reports
// whether it did. m may be nil.
func (a Alerts) mask(ctx context.Context, m *apiv1.Alert) bool {
	scope := auth.CallerOf(ctx).Principal.Scope
	if m == nil || !scope.HidesAddresses() {
		return false
	}

	// The node itself wrote these paths, so they parse.
	subject, _ := model.ParsePath(m.GetPath())
	own, _ := model.ParsePath(m.GetContext())
	definition, _ := model.ParsePath(m.GetDefinition())
	about := a.Env.Subjects.Of(own)
	if about == nil || about.Kind != access.KindOpenAlert { // the alert is closed
		about = &access.Subject{Path: subject}
	}
	if !scope.HidesTextOf(&access.Entity{Path: own, Subject: about}) {
		return false
	}

	template := ""
	if c, exists := a.Env.Tree.Lookup(definition); exists {
		if m.GetVariable() == "" && c.SettingNamed("query").Text() != "" {
			return false // a query reads only numbers
		}
		template = c.SettingNamed("message").Text()
	}
	if c, exists := a.Env.Tree.Lookup(subject); !exists || scope.HidesEntry(c.Schema.Kind, m.GetVariable()) {
		m.Value = ""
	}
	m.Labels = nil
	m.Message = render(cmp.Or(template, definition.Base()+": {path}"), m)
	return true
}

// placeholder matches the placeholders and the escaped braces in a definition's message.
var placeholder = regexp.MustCompile(`\{\{|\}\}|\{[^{}]*\}`)

// render fills in a definition's message with the fields of an alert that are not masked.
func render(template string, m *apiv1.Alert) string {
	const hidden = "(not shown on a display)"
	name := m.GetPath()[strings.LastIndexByte(m.GetPath(), '/')+1:]
	shown := map[string]string{
		"{{": "{", "}}": "}", "{path}": m.GetPath(), "{name}": name, "{label}": cmp.Or(m.GetLabel(), name), "{node}": m.GetNode(),
		"{severity}": m.GetSeverity(), "{variable}": m.GetVariable(), "{value}": cmp.Or(m.GetValue(), hidden), "{unit}": m.GetUnit(),
	}
	return strings.TrimSpace(placeholder.ReplaceAllStringFunc(template, func(found string) string {
		if text, known := shown[found]; known {
			return text
		}
		return hidden
	}))
}
