// Package redact formats values for the audit log, and hides any that may be secret. It does not
// decide what is audited.
package redact

import (
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
)

// Settings formats new settings as " NAME=VALUE" each. schema may be nil.
func Settings(schema *model.Schema, settings []model.Argument) string {
	text := ""
	for _, a := range settings {
		text += " " + a.Name + "=" + Setting(schema, a.Name, a.Value)
	}
	return text
}

// Setting returns a new value for the audit log, or "set" if it may be secret.
func Setting(schema *model.Schema, name string, v model.Value) string {
	if v.IsNone() {
		return "default"
	}
	if schema == nil {
		return "set"
	}
	if i := schema.SettingIndex(name); i >= 0 && !schema.Settings[i].Secret || schema.VariableIndex(name) >= 0 {
		return shownValue(v)
	}
	return "set"
}

// Arguments formats a call's arguments. schema may be nil.
func Arguments(schema *model.Schema, function string, arguments []model.Argument) string {
	var parts []string
	for _, a := range arguments {
		if a.Value.IsNone() {
			continue
		}
		shown := "set"
		if schema != nil {
			if at := schema.FunctionIndex(function); at >= 0 {
				for _, f := range schema.Functions[at].Parameters {
					if f.Name == a.Name && !f.Secret {
						shown = shownValue(a.Value)
					}
				}
			}
		}
		parts = append(parts, a.Name+"="+shown)
	}
	return strings.Join(parts, " ")
}

// shownValue shortens a value. One that looks like a Banyan token or key is hidden, whichever
// setting it is in.
func shownValue(v model.Value) string {
	text := controller.Clip(v.String(), audit.MostShown)
	for _, prefix := range auth.SecretPrefixes {
		if strings.Contains(strings.ToLower(text), prefix) {
			return "set"
		}
	}
	return text
}
