// Package inbound turns Alertmanager's webhook into alerts. It does not keep their state, which
// package alerts does, and sends nothing.
package inbound

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/text/severity"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
)

// Definition is the definition of received alerts. It is also the context that they are
// about, unless the request names another.
const Definition = "/alerts/external"

// roomForLinks is the number of labels at which no more link labels are added, so that they cannot
// push an alert over the limit on labels.
const roomForLinks = 32

// incoming is the body of Alertmanager's webhook, version 4.
type incoming struct {
	Version   string `json:"version"`
	Truncated int    `json:"truncatedAlerts"`
	Alerts    []struct {
		Status       string            `json:"status"`
		Labels       map[string]string `json:"labels"`
		Annotations  map[string]string `json:"annotations"`
		StartsAt     time.Time         `json:"startsAt"`
		GeneratorURL string            `json:"generatorURL"`
		Fingerprint  string            `json:"fingerprint"`
	} `json:"alerts"`
}

// parseIncoming converts a webhook of Alertmanager. It also returns how many alerts Alertmanager
// left out because of its max_alerts.
func parseIncoming(body []byte) (all []alerts.External, truncated int, err error) {
	var in incoming
	if err := json.Unmarshal(body, &in); err != nil || in.Alerts == nil {
		return nil, 0, &model.Error{Kind: model.KindInvalid, Detail: "the body is not a webhook of Alertmanager", Err: err, Remedy: `send JSON like {"alerts": [{"status": "firing", "labels": {"alertname": "Hot"}}]}`}
	}
	for i, a := range in.Alerts {
		if a.Status != "firing" && a.Status != "resolved" || len(a.Labels) == 0 {
			return nil, 0, model.Errorf(model.KindInvalid, "alert %d needs labels, and the status firing or resolved", i+1)
		}
		e := alerts.External{
			Key: a.Fingerprint, Active: a.Status == "firing", Severity: cmp.Or(severity.OfAlert(a.Labels["severity"]), model.SeverityWarning), Labels: a.Labels,
			Message: cmp.Or(a.Annotations["summary"], a.Annotations["description"], a.Annotations["message"], a.Labels["alertname"], "Alert from Alertmanager"),
		}
		e.Runbook = cmp.Or(a.Annotations["runbook_url"], a.Annotations["runbook"])
		if a.Annotations["description"] != e.Message {
			e.Description = a.Annotations["description"]
		}
		if e.Key == "" {
			labels, _ := json.Marshal(a.Labels) // strings always encode
			sum := sha256.Sum256(labels)
			e.Key = hex.EncodeToString(sum[:8])
		}
		if year := a.StartsAt.Year(); year > 1970 && year < 2200 {
			e.Since = model.TimeOf(a.StartsAt)
		}
		for label, value := range map[string]string{"generator_url": a.GeneratorURL, "runbook_url": a.Annotations["runbook_url"]} {
			if value != "" && e.Labels[label] == "" && len(e.Labels) < roomForLinks {
				e.Labels[label] = value
			}
		}
		all = append(all, e)
	}
	return all, in.Truncated, nil
}

// Receiver serves the webhook.
type Receiver struct {
	controller.Env
	Alerts alerts.Feed
	Router *router.Router
}

// Route is the webhook's route on the API listener.
func (s *Receiver) Route() controller.Route {
	return controller.Route{
		Pattern:     "POST /v1/alertmanager",
		Intake:      Definition,
		Requirement: access.Requirement{Who: access.Entitled, Right: model.RightOperate, Field: "path"},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := s.receive(r); err != nil {
				http.Error(w, err.Error(), statusOf(err))
			}
		}),
	}
}

// receive returns once the alerts are committed.
func (s *Receiver) receive(r *http.Request) error {
	query := r.URL.Query()
	path, err := model.ParsePath(cmp.Or(query.Get("path"), Definition))
	if err != nil {
		return err
	}
	if err := s.checkSource(auth.CallerOf(r.Context()).Principal, path); err != nil {
		return err
	}

	var expires model.Time
	if text := query.Get("expire"); text != "" {
		after, err := model.ParseDuration(text)
		if err != nil || after <= 0 || after > 365*24*time.Hour {
			return invalid.Setting("expire", "write it like 12h, longer than Alertmanager's repeat_interval", "%.40q is not a duration of up to a year", text)
		}
		expires = model.TimeOf(s.Now().Add(after))
	}

	body, err := io.ReadAll(r.Body) // the listener bounds it
	if err != nil {
		return err
	}
	all, truncated, err := parseIncoming(body)
	if err != nil {
		return err
	}
	if truncated > 0 {
		s.Log.Warn("Alertmanager left alerts out of its webhook; set its max_alerts to 0", "missing", truncated)
	}

	var wanted []alerts.External
	for _, e := range all {
		if lifecycle.IsDrill(e.Labels[transport.LabelID]) {
			continue // it must not come back as a real alert
		}
		// An alert that this node already shows is an echo of one that it sent to Alertmanager.
		if _, echo := s.Alerts.Lookup(e.Labels[transport.LabelID]); !echo || !e.Active {
			e.Expires = expires
			wanted = append(wanted, e)
		}
	}
	return s.Alerts.Receive(r.Context(), path, wanted)
}

// checkSource allows alerts about an own context that the caller may operate.
func (s *Receiver) checkSource(who access.Principal, path model.Path) error {
	const op = "receive alerts"
	at := model.Address{Path: path}
	c, err := s.Router.Look(who, op, at)
	if err != nil {
		return err
	}
	if err := s.Router.Decide(who, access.Entity{Path: path, Kind: c.Schema.Kind}, model.RightOperate, false).Err(op, at); err != nil {
		return err
	}
	if !controller.Own(&c) {
		return &model.Error{Kind: model.KindUnsupported, Op: op, Path: path, Detail: "another node owns it", Remedy: "send the webhook to that node"}
	}
	if _, inside := isolation.At(s.Tree, path); inside { // they would be alerts of the node's own definition
		return &model.Error{Kind: model.KindDenied, Op: op, Path: path, Detail: "a tenant cannot receive alerts from Alertmanager"}
	}
	return nil
}

// statusOf maps an error to a status. Alertmanager retries only on 5xx.
func statusOf(err error) int {
	if large := (*http.MaxBytesError)(nil); errors.As(err, &large) {
		return http.StatusRequestEntityTooLarge
	}
	switch model.KindOf(err) {
	case model.KindInvalid, model.KindUnsupported:
		return http.StatusBadRequest
	case model.KindDenied:
		return http.StatusForbidden
	case model.KindNotFound:
		return http.StatusNotFound
	}
	return http.StatusServiceUnavailable
}
