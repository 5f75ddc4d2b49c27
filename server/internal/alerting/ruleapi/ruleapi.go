// Package ruleapi serves the routes rules and alerts of the Prometheus HTTP API, which Grafana
// reads, and gives queries the series ALERTS. It evaluates nothing: alert definitions and models
// say what a caller may see of them.
package ruleapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/prometheus/model/labels"
)

// Source returns the rules that somebody may see.
type Source func(access.Principal) []series.Status

// Config is what the module needs.
type Config struct {
	controller.Env
	Sources []Source // of the rules that this node evaluates
	Open    func() []*alerts.Alert
	Decider func() *access.Decider
}

// Module registers the routes with a node.
func Module(cfg Config) controller.Module {
	m := controller.Module{Name: "rules"}
	for name, answer := range map[string]func([]series.Status, url.Values) (any, error){"rules": groupsOf, "alerts": alertsOf} {
		handler := func(w http.ResponseWriter, r *http.Request) {
			var rules []series.Status
			who := auth.CallerOf(r.Context()).Principal
			for _, source := range cfg.Sources {
				rules = append(rules, source(who)...)
			}
			rules = cfg.withOthers(who, rules)
			slices.SortStableFunc(rules, func(a, b series.Status) int { return a.Path.Compare(b.Path) })
			data, err := answer(rules, r.URL.Query())
			write(w, data, err)
		}
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			m.Routes = append(m.Routes, controller.Route{
				Pattern: method + " /prometheus/api/v1/" + name, Handler: http.HandlerFunc(handler), Requirement: access.Requirement{Who: access.Filtered, Right: model.RightView},
				BasicAuth: true, Compressed: true,
			})
		}
	}
	return m
}

func write(w http.ResponseWriter, data any, err error) {
	var out struct {
		Status    string `json:"status"`
		Data      any    `json:"data,omitempty"`
		ErrorType string `json:"errorType,omitempty"`
		Error     string `json:"error,omitempty"`
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	out.Status, out.Data = "success", data
	if err != nil {
		out.Status = "error"
		out.ErrorType = "bad_data"
		out.Error = err.Error()
		w.WriteHeader(http.StatusBadRequest)
	}
	_ = json.NewEncoder(w).Encode(out) // the client has gone
}

type group struct {
	Name     string           `json:"name"`
	File     string           `json:"file"`
	Rules    []map[string]any `json:"rules"`
	Interval float64          `json:"interval"`
	Limit    int              `json:"limit"`
	Took     float64          `json:"evaluationTime"`
	Last     time.Time        `json:"lastEvaluation"`
}

// placeOf names a rule's file and group. The alerts and the model of an imported group share them.
func placeOf(r *series.Status) (file, name string) {
	folder := r.Path.Parent()
	if r.Group == "" && r.Recording {
		return folder.String(), r.Path.Base()
	} else if r.Group == "" {
		return folder.String(), cmp.Or(folder.Base(), "alerts")
	}
	if !r.Recording {
		folder = folder.Parent()
	}
	file = folder.String()
	for _, root := range []string{"/alerts/prometheus/", "/models/prometheus/"} {
		if rest, imported := strings.CutPrefix(file, root); imported {
			file = rest
		}
	}
	return file, r.Group
}

func groupsOf(rules []series.Status, form url.Values) (any, error) {
	wanted, err := newFilter(form)
	if err != nil {
		return nil, err
	}

	groups, byPlace := []*group{}, map[[2]string]*group{}
	for i := range rules {
		r := &rules[i]
		file, name := placeOf(r)
		if !wanted.selects(r) {
			continue
		}
		g := byPlace[[2]string{file, name}]
		if g == nil {
			g = &group{Name: name, File: file, Interval: r.Every.Seconds()}
			byPlace[[2]string{file, name}] = g
			groups = append(groups, g)
		}
		g.Rules = append(g.Rules, ruleOf(r, form.Get("exclude_alerts") != "true"))
		g.Took += r.Took.Seconds()
		if r.Time.After(g.Last) {
			g.Last = r.Time.UTC()
		}
	}
	return map[string]any{"groups": groups}, nil
}

func ruleOf(r *series.Status, withAlerts bool) map[string]any {
	out := map[string]any{
		"type": "recording", "name": r.Name, "query": r.Query, "labels": object(r.Labels), "health": "ok", "evaluationTime": r.Took.Seconds(), "lastEvaluation": r.Time.UTC(),
	}
	if r.Problem != "" {
		out["health"], out["lastError"] = "err", r.Problem
	} else if r.Time.IsZero() {
		out["health"] = "unknown"
	}
	if r.Recording {
		return out
	}
	state, alerts := "inactive", []alert{}
	if slices.ContainsFunc(r.Alerts, func(a series.Alert) bool { return a.Firing }) {
		state = "firing"
	} else if len(r.Alerts) > 0 {
		state = "pending"
	}
	if withAlerts {
		alerts = appendAlerts(alerts, r)
	}
	maps.Copy(out, map[string]any{
		"type": "alerting", "state": state, "duration": r.For.Seconds(), "keepFiringFor": r.Keep.Seconds(), "annotations": object(r.Annotations), "alerts": alerts,
	})
	return out
}

type alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	State       string            `json:"state"`
	ActiveAt    time.Time         `json:"activeAt"`
	Value       string            `json:"value"`
}

func appendAlerts(to []alert, r *series.Status) []alert {
	first := len(to)
	for _, a := range r.Alerts {
		converted := alert{object(a.Labels), object(a.Annotations), "pending", a.Since.UTC(), cmp.Or(a.Value, "NaN")}
		if a.Firing {
			converted.State = "firing"
		}
		if a.Unknown != "" { // Prometheus has no such state
			converted.Annotations["banyan_unknown"] = a.Unknown
		}
		to = append(to, converted)
	}
	slices.SortFunc(to[first:], func(a, b alert) int { return labels.Compare(labels.FromMap(a.Labels), labels.FromMap(b.Labels)) })
	return to
}

func alertsOf(rules []series.Status, _ url.Values) (any, error) {
	alerts := []alert{}
	for i := range rules {
		alerts = appendAlerts(alerts, &rules[i])
	}
	return map[string]any{"alerts": alerts}, nil
}

// object returns a copy that is never nil, since clients expect {} and not null.
func object(m map[string]string) map[string]string {
	out := make(map[string]string, len(m))
	maps.Copy(out, m)
	return out
}
