package desks

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/workflows/desks/preset"
	"banyan/server/internal/workflows/desks/ticketsync"
)

// settings has the values of a desk by name, secrets included.
type settings map[string]model.Value

// text returns a setting, or its preset's default.
func (s settings) text(name string) string {
	return cmp.Or(s[name].Text(), preset.All[s["preset"].Text()].Defaults[name])
}

func (s settings) list(name string) []string {
	if s.text(name) == "none" {
		return nil
	}
	return controller.SplitList(s.text(name))
}

// config validates the settings, and returns the part of a ticketsync.Config that depends only on
// them. It opens no connection. allowed is as in jsonapi.Client.
func (s settings) config(allowed func() *egress.List) (*ticketsync.Config, error) {
	c := &ticketsync.Config{}
	desk := func(c *ticketsync.Config) error { return s.desk(c, allowed) }
	for _, part := range []func(*ticketsync.Config) error{s.intervals, desk, s.selection, s.statuses, s.priorities, s.console} {
		if err := part(c); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (s settings) intervals(c *ticketsync.Config) error {
	for _, interval := range []struct {
		name    string
		minimum time.Duration
		to      *time.Duration
	}{
		{"poll_interval", time.Second, &c.PollInterval},
		{"comment_interval", 0, &c.CommentInterval},
		{"search_lag", time.Second, &c.SearchLag},
		{"timeout", 100 * time.Millisecond, &c.Timeout},
	} {
		value := s[interval.name].Duration()
		if value < interval.minimum || value > time.Hour {
			return invalid.Setting(interval.name, "use "+interval.minimum.String()+" to 1h", "%s is out of range", value)
		}
		*interval.to = value
	}
	return nil
}

func (s settings) desk(c *ticketsync.Config, allowed func() *egress.List) (err error) {
	name := s.text("preset")
	p, known := preset.All[name]
	where := preset.Config{Project: s.text("project"), Type: s.text("type"), Markup: s.text("markup")}
	switch {
	case !known:
		return invalid.Setting("preset", "use servicenow, jira, zammad or redmine", "there is no preset %.40q", name)
	case where.Project == "" && name != preset.ServiceNow:
		return invalid.Setting("project", "name the project or group that gets the tickets", "%s needs it", p.Product)
	case where.Markup != "" && name != preset.Redmine:
		return invalid.Setting("markup", "leave it empty", "it applies only to Redmine")
	case !slices.Contains([]string{"", "textile", "markdown"}, where.Markup):
		return invalid.Setting("markup", "use textile or markdown, or leave it empty", "there is no markup %.40q", where.Markup)
	}

	if where.API, err = s.client(p); err != nil {
		return err
	}
	where.API.Allowed = allowed
	if where.Fields, err = s.fields("fields"); err != nil {
		return err
	}
	if c.TenantFields, err = s.fields("tenant_fields"); err != nil {
		return err
	}
	if err := ticketsync.CheckTenantFields(c.TenantFields); err != nil {
		return invalid.Setting("tenant_fields", "use {tenant}, {label}, {tags.NAME} or {number.NAME}", "%v", err)
	}

	c.Desk = p.New(where)
	c.Product = p.Product
	c.Address = name + " " + where.API.URL
	c.ResolveFields, err = s.fields("resolve_fields")
	return err
}

func (s settings) client(p preset.Preset) (*jsonapi.Client, error) {
	url, err := jsonapi.BaseURL("url", s.text("url"))
	if err != nil {
		return nil, err
	}
	if len(url) > preset.MaxURL {
		return nil, invalid.Setting("url", "", "it has %d bytes; the limit is %d", len(url), preset.MaxURL)
	}
	tls, err := httpclient.TLS{CA: s.text("ca")}.Config()
	if err != nil {
		return nil, err
	}

	// No connection is reused: a write that fails on an old one would have an unknown outcome.
	client := &jsonapi.Client{URL: url, HTTP: httpclient.New(httpclient.Config{TLS: tls, Timeout: s["timeout"].Duration()})}
	switch user, password, token := s.text("username"), s.text("password"), s.text("token"); {
	case user != "" && cmp.Or(password, token) != "":
		client.UsePassword(user, cmp.Or(password, token))
		client.Unauthorized = p.PasswordHint
	case token == "":
		return nil, invalid.Setting("token", "set token, or username and password", "the desk needs credentials")
	default:
		if err := client.UseToken(p.TokenHeader, p.TokenPrefix, token); err != nil {
			return nil, invalid.In("token", err)
		}
	}
	return client, nil
}

func (s settings) fields(name string) (fields preset.Fields, err error) {
	source := cmp.Or(s.text(name), "{}")
	decoder := json.NewDecoder(strings.NewReader(source))
	decoder.UseNumber() // large IDs stay exact
	if !json.Valid([]byte(source)) || decoder.Decode(&fields) != nil {
		return nil, invalid.Setting(name, `write it like {"category": "network"}`, "expected a JSON object")
	}
	return fields, nil
}

func (s settings) selection(c *ticketsync.Config) (err error) {
	c.Selection = ticketsync.Selection{Automatic: s["automatic"].Bool(), Mounted: s["mounted"].Bool()}
	if severity := s.text("severity"); severity != "" {
		if c.Selection.Severity, err = model.ParseSeverity(severity); err != nil {
			return invalid.In("severity", err)
		}
	}

	for _, item := range controller.SplitList(s.text("paths")) {
		if !strings.Contains(item, "*") {
			item = strings.TrimSuffix(item, "/") + "/**"
		}
		pattern, err := model.ParsePattern(item)
		if err != nil {
			return invalid.In("paths", err)
		}
		c.Selection.Paths = append(c.Selection.Paths, pattern)
	}
	return nil
}

func (s settings) statuses(c *ticketsync.Config) error {
	c.Statuses = map[string][]string{}
	listedIn := map[string]string{}
	for _, state := range ticketsync.States {
		name := "status_" + state
		c.Statuses[state] = s.list(name)
		if needed := state == "open" || state == "resolved"; needed && len(c.Statuses[state]) == 0 {
			return invalid.Setting(name, "name a status, or leave it empty for the preset's", "a ticket could not be set to %s", state)
		}

		for _, status := range c.Statuses[state] {
			if other := listedIn[strings.ToLower(status)]; other != "" {
				return invalid.Setting(name, "set both, with each status in one of them", "%.60q is also in %s", status, other)
			}
			listedIn[strings.ToLower(status)] = name
		}
	}

	for _, status := range s.list("status_cancelled") {
		switch other := listedIn[strings.ToLower(status)]; {
		case other == "":
			c.Cancelled = append(c.Cancelled, status)
		case s["status_cancelled"].Text() != "": // a conflict with the preset's default list is ignored
			return invalid.Setting("status_cancelled", "set both, with each status in one of them", "%.60q is also in %s", status, other)
		}
	}
	return nil
}

func (s settings) priorities(c *ticketsync.Config) error {
	c.Priorities = map[model.Severity]string{}
	for _, item := range s.list("priorities") {
		name, priority, _ := strings.Cut(item, "=")
		severity, err := model.ParseSeverity(strings.TrimSpace(name))
		if err != nil || priority == "" {
			return invalid.Setting("priorities", "write it like critical=Urgent, warning=Normal", "%.60q is not a severity with a priority", item)
		}
		c.Priorities[severity] = strings.TrimSpace(priority)
	}
	return nil
}

// console sets c.Console, or leaves it nil if links use the node's own address.
func (s settings) console(c *ticketsync.Config) (err error) {
	address := ""
	switch text := s.text("console_url"); text {
	case "":
		return nil
	case "none":
	default:
		address, err = jsonapi.BaseURL("console_url", text)
	}
	c.Console = func() string { return address }
	return err
}
