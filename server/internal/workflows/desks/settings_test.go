package desks

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestSettings(t *testing.T) {
	for change, want := range map[string]string{
		"preset=jira":                 "",
		"preset=zammad":               "",
		"preset=servicenow":           "",
		"priorities=none":             "",
		"paths=/, /sites/*/pumps":     "",
		"preset=remedy":               "there is no preset",
		"project=":                    "Redmine needs it",
		"url=desk.example.com":        "expected a URL",
		"url=https://a:b@example.eu":  "has credentials",
		"token=":                      "needs credentials",
		"token=abc\n":                 "control character",
		"fields=[1]":                  "JSON object",
		"resolve_fields={} x":         "JSON object",
		`tenant_fields={"a":"{tag}"}`: "there is no placeholder",
		"markup=html":                 "there is no markup",
		"severity=bad":                "not a severity",
		"paths=sites":                 "paths",
		"status_resolved=none":        "could not be set to resolved",
		"status_mitigated=resolved":   "also in status_mitigated",
		"status_resolved=Rejected":    "",
		"status_cancelled=Closed":     "also in status_resolved",
		"console_url=none":            "",
		"console_url=hq":              "expected a URL",
		"priorities=critical":         "not a severity with a priority",
		"poll_interval=0s":            "out of range",
	} {
		values := settings{}
		for _, s := range schema.Settings {
			values[s.Name] = s.Default
		}
		for _, pair := range []string{"preset=redmine", "url=https://desk.example.com/", "token=t", "project=ops", change} {
			name, text, _ := strings.Cut(pair, "=")
			value, err := model.ParseText(schema.Settings[schema.SettingIndex(name)].Type, text)
			if err != nil {
				t.Fatal(err)
			}
			values[name] = value
		}

		if _, err := values.config(nil); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", change, err, want)
		}
	}
}
