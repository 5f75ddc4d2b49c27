package devices

import (
	"slices"

	"banyan/model"
)

// sharedForm describes the common settings, and those that this package reads for many drivers.
var sharedForm = model.Form{
	{Setting: SettingPollInterval, Min: "10ms", Max: "720h"},
	{Setting: SettingTimeout, Min: "1ms", Max: "10m"},
	{Setting: SettingParent, Kinds: []string{"device"}},
	{Setting: SettingEarlier, Internal: true},
	{Setting: SettingJoined, Internal: true},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: SettingClientCertificate, Syntax: model.SyntaxLines},
	{Setting: SettingClientKey, Syntax: model.SyntaxLines},
}

// completeForm adds the shared controls to a driver's own. A driver may make one of them basic.
func completeForm(s *model.Schema) model.Form {
	form := slices.Clone(s.Form)
	for _, shared := range sharedForm {
		if own := form.Index(shared.Setting); own >= 0 {
			shared.Basic = form[own].Basic
			form[own] = shared
		} else if s.SettingIndex(shared.Setting) >= 0 {
			form = append(form, shared)
		}
	}
	return form
}
