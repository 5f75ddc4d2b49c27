// Package redact formats values for the audit log, and hides any that may be secret. It does not
// decide what is audited.
package redact

import (
	"strings"

	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
)

// Settings formats new settings as " NAME=VALUE" each. schema may be nil. program is as in secrettext.Place.
func Settings(schema *model.Schema, program string, settings []model.Argument) string {
	text := ""
	for _, a := range settings {
		text += " " + a.Name + "=" + Setting(schema, program, a.Name, a.Value)
	}
	return text
}

// Setting returns a new value for the audit log, or "set" if it may be secret.
func Setting(schema *model.Schema, program, name string, v model.Value) string {
	if v.IsNone() {
		return "default"
	}
	if schema == nil {
		return "set"
	}
	if i := schema.SettingIndex(name); i >= 0 && !schema.Settings[i].Secret || schema.VariableIndex(name) >= 0 {
		return shownValue(secrettext.Place{Kind: schema.Kind, Setting: name, Program: program}, v)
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
						shown = shownValue(secrettext.Place{Setting: a.Name}, a.Value)
					}
				}
			}
		}
		parts = append(parts, a.Name+"="+shown)
	}
	return strings.Join(parts, " ")
}

// shownValue masks what looks like a secret in a value, and shortens it.
func shownValue(at secrettext.Place, v model.Value) string {
	return controller.Clip(at.Masked(v).String(), audit.MostShown)
}
