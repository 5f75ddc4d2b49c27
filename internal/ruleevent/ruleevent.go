// Package ruleevent names the events that correlation rules emit, so that rights can be decided on
// them. It does not evaluate rules; server/internal/events/rules does.
package ruleevent

import (
	"strings"

	"banyan/model"
)

// Names of the events that are findings.
const (
	Incident = "incident"         // a rule has fired
	Ended    = "incident_end"     // a finding's window has closed; emitted only if it gained events after the Incident
	Revoked  = "incident_revoked" // withdraws an incident that late events have shown to be false, or part of another
)

// IsFinding reports whether a rule's events with this name are findings.
func IsFinding(name string) bool { return name == Incident || name == Ended || name == Revoked }

// FieldPaths lists the contexts that a finding names, so that it can be hidden with any of them.
const FieldPaths = "rule_paths"

// PathsOf returns those contexts, as paths of the rule's node.
func PathsOf(finding *model.Event) []string {
	for i := range finding.Fields {
		if field := &finding.Fields[i]; field.Name == FieldPaths {
			return strings.FieldsFunc(field.Value.Text(), func(r rune) bool { return r == ',' || r == ' ' })
		}
	}
	return nil
}
