package transport

import (
	"context"
	"maps"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/lazyregexp"
	"banyan/server/internal/alerting/notify/message"
)

// validFor is how long Alertmanager holds an alert that is not posted again. It then treats the
// alert as resolved, which is its only way to end one. So this is long: neither an outage of the
// node nor a withdrawn alert should look like a recovery while somebody may still be acting on it.
const validFor = 24 * time.Hour

// LabelID marks an alert in Alertmanager as one of Banyan's.
const LabelID = "banyan_id"

// labelState is set only on the twin of a withdrawn alert.
const labelState = "banyan_state"

var labelName = lazyregexp.New(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// alertmanager posts alerts to the API v2 of Prometheus Alertmanager.
type alertmanager struct{ *Endpoint }

// NewAlertmanager validates the settings of a channel. It opens no connection.
func NewAlertmanager(get Settings) (Sender, error) {
	e, err := NewEndpoint(get, "http://alertmanager.example.com:9093")
	if err != nil {
		return nil, err
	}
	e.useBearer(get)
	if !strings.HasSuffix(e.url.Path, "/api/v2/alerts") {
		e.url = e.url.JoinPath("api/v2/alerts")
	}
	return &alertmanager{e}, nil
}

// postableAlert is the type of that name in Alertmanager's OpenAPI document.
type postableAlert struct {
	Labels       map[string]string `json:"labels"`
	Annotations  map[string]string `json:"annotations"`
	StartsAt     time.Time         `json:"startsAt"`
	EndsAt       time.Time         `json:"endsAt"`
	GeneratorURL string            `json:"generatorURL,omitempty"`
}

// postable converts a notification. Alertmanager identifies an alert by its labels, so whatever can
// change during an occurrence is an annotation. An alert that got worse is posted once for each
// severity that it has had.
func postable(n *message.Notification, now time.Time) []postableAlert {
	var all []postableAlert
	for i := range n.Alerts {
		a := &n.Alerts[i]
		p := postableAlert{Annotations: annotations(n, a), StartsAt: a.Since, EndsAt: now.Add(validFor)}
		if n.Event == message.EventResolved || a.Drill() && n.Over() {
			p.EndsAt = now
		}
		if p.StartsAt.After(now) { // the owner's clock is ahead
			p.StartsAt = now
		}
		for _, severity := range announced(a) {
			p.Labels = map[string]string{"alertname": path.Base(a.Definition)}
			p.GeneratorURL = a.Link
			for name, value := range a.Labels {
				if labelName.MatchString(name) && value != "" {
					p.Labels[name] = value
				}
			}
			p.Labels[LabelID] = a.ID
			p.Labels["severity"] = severity
			p.Labels["node"] = a.Node
			p.Labels["path"] = a.Path
			all = append(all, p)
		}

		// Alertmanager will call it resolved. This twin says why, and outlasts it.
		if n.Event == message.EventWithdrawn && !a.Drill() {
			p.Labels = maps.Clone(p.Labels)
			p.Labels[labelState] = message.EventWithdrawn
			p.EndsAt = p.EndsAt.Add(time.Hour)
			all = append(all, p)
		}
	}
	return all
}

func annotations(n *message.Notification, a *message.Alert) map[string]string {
	all := map[string]string{
		"variable": a.Variable, "value": a.Value, "acknowledged_by": a.AcknowledgedBy, "reason": a.Reason,
		"description": a.Description, "runbook_url": a.Runbook, "site": a.Site, "tenant": a.Tenant, "device": a.Label, "current": a.Current, "limit": a.Limit,
	}
	if n.Event == message.EventWithdrawn {
		all["state"] = message.EventWithdrawn
	} else if a.Unknown {
		all["state"] = message.EventUnknown
	}
	if a.Affected > 0 {
		all["affected"] = strconv.Itoa(a.Affected)
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	all["summary"] = a.Message
	return all
}

func (m *alertmanager) Body(n *message.Notification) (string, error) {
	return string(message.Marshal(postable(n, time.Now().UTC()))), nil
}

func (m *alertmanager) Send(ctx context.Context, n *message.Notification) (string, error) {
	return m.Post(ctx, message.Marshal(postable(n, time.Now().UTC())), http.Header{"Content-Type": {MediaJSON}})
}
