package server

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/server/internal/alerting/alerts/builtin"
)

const builtInAlertsIntroduction = "# Built-in alerts\n\n" +
	"Every node raises these [alerts](alerts.md) for its own contexts. Their definitions are below `/alerts`, where\n" +
	"you can change, reset and disable them. The delay is how long the condition must hold before the alert is raised.\n" +
	"For a device, [its check](checks.md#alerts) usually decides the levels of `host-disk-full` and `certificate-expiring`.\n"

// severitySources are for the definitions whose alerts bring their own severity.
var severitySources = map[string]string{
	"alert-log":             "That of the entry",
	builtin.BlindLimit:      "That of the limit, at most `error`",
	builtin.Checks:          "That of the check",
	builtin.DeviceAlarm:     "That of the alarm",
	builtin.External:        "As reported",
	builtin.IncidentWaiting: "That of the incident",
}

// delaySources are for the definitions whose setting is not the delay that applies.
var delaySources = map[string]string{builtin.Checks: "That of the check", builtin.BlindLimit: "At least `5m`"}

func builtInAlertsPage(t *testing.T, n *Node) string {
	t.Helper()
	names := slices.Sorted(maps.Keys(builtin.Definitions))
	if described := slices.Sorted(maps.Keys(builtin.RaisedWhen)); !slices.Equal(names, described) {
		t.Errorf("builtin.Definitions has %v, but builtin.RaisedWhen has %v", names, described)
	}

	schema := n.kinds["alert"].Schema
	defaultSeverity := defaultInWords(schema.Settings[schema.SettingIndex("severity")].Default)

	var rows []string
	for _, name := range names {
		settings := builtin.Definitions[name]
		severity := cmp.Or(severitySources[name], defaultInWords(settings["severity"]), defaultSeverity)
		delay := cmp.Or(delaySources[name], defaultInWords(settings["delay"]), "None")
		rows = append(rows, markdownRow("`"+name+"`", builtin.RaisedWhen[name], severity, delay))
	}
	return builtInAlertsIntroduction + markdownTable("Name | Raised when | Severity | Delay", rows)
}

var markdownLink = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)

// builtInAlertsModule returns the console's source file with the same sentences as plain text.
func builtInAlertsModule() string {
	plain := func(markdown string) string {
		return strings.ReplaceAll(markdownLink.ReplaceAllString(markdown, "$1"), "`", "")
	}

	var out strings.Builder
	out.WriteString("// Generated from the declarations by `make gen`. Do not edit.\n\n// prettier-ignore\n")
	out.WriteString("export const WORDS: Record<string, { sentence: string; when: string; severity: string; delay: string }> = {\n")
	for _, name := range slices.Sorted(maps.Keys(builtin.Definitions)) {
		fmt.Fprintf(&out, "  %q: { sentence: %q, when: %q, severity: %q, delay: %q },\n", name, plain(builtin.RaisedWhen[name]),
			builtin.Definitions[name]["when"].Text(), plain(severitySources[name]), plain(delaySources[name]))
	}
	return out.String() + "};\n"
}
