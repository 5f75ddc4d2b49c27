package notify

import (
	"context"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Alertmanager resolves an alert that is not posted again before its end, and forgets all alerts
// when it restarts. So active alerts are posted again and again, as Prometheus does.
const (
	refreshInterval = time.Minute
	refreshValidFor = 5 * refreshInterval
)

// labelID marks an alert in Alertmanager as one of Banyan's.
const labelID = "banyan_id"

var labelName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// alertmanager posts alerts to the API v2 of Prometheus Alertmanager.
type alertmanager struct{ *endpoint }

func newAlertmanager(get settings) (*alertmanager, error) {
	e, err := newEndpoint(get, "http://alertmanager.example.com:9093")
	if err != nil {
		return nil, err
	}
	e.useBearer(get)
	if !strings.HasSuffix(e.url.Path, "/api/v2/alerts") {
		e.url = e.url.JoinPath("api/v2/alerts")
	}
	return &alertmanager{e}, nil
}

// withoutExternal leaves out the alerts that came from Alertmanager. Posting them back would double
// them there, and could start a loop.
func withoutExternal(all []Alert) []Alert {
	return slices.DeleteFunc(slices.Clone(all), func(a Alert) bool { return strings.HasSuffix(a.Definition, externalDefinition) })
}

// postableAlert is the type of that name in Alertmanager's OpenAPI document.
type postableAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// postable converts a notification. Labels identify an alert there, so whatever can change during
// an occurrence is an annotation.
func postable(n *Notification, now time.Time) []postableAlert {
	all := make([]postableAlert, len(n.Alerts))
	for i := range n.Alerts {
		a := &n.Alerts[i]
		p := postableAlert{
			Labels:      map[string]string{"alertname": path.Base(a.Definition)},
			Annotations: map[string]string{"summary": a.Message}, StartsAt: a.Since, EndsAt: now.Add(refreshValidFor),
		}
		for name, value := range a.Labels {
			if labelName.MatchString(name) && value != "" {
				p.Labels[name] = value
			}
		}
		p.Labels[labelID], p.Labels["severity"], p.Labels["node"], p.Labels["path"] = a.ID, a.Severity, a.Node, a.Path
		for name, value := range map[string]string{"variable": a.Variable, "value": a.Value, "acknowledged_by": a.AcknowledgedBy} {
			if value != "" {
				p.Annotations[name] = value
			}
		}
		if a.Affected > 0 {
			p.Annotations["affected"] = strconv.Itoa(a.Affected)
		}
		if n.ended() {
			p.EndsAt = now
		}
		if p.StartsAt.After(now) { // the owner's clock is ahead
			p.StartsAt = now
		}
		all[i] = p
	}
	return all
}

func (m *alertmanager) body(n *Notification) (string, error) {
	return string(marshal(postable(n, time.Now().UTC()))), nil
}

func (m *alertmanager) send(ctx context.Context, n *Notification) (string, error) {
	return m.post(ctx, marshal(postable(n, time.Now().UTC())), http.Header{"Content-Type": {mediaJSON}})
}
