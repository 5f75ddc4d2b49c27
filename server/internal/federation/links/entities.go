package links

import (
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// Settings that select which entries of a context an export shows.
const (
	settingPreset = "preset"
	SettingShows  = "shows"
	SettingEvents = "events"
	SettingHide   = "hide"
)

// SettingRelated also exports the alerts, checks and maintenance windows of the exported contexts.
// While it has no value, only their alerts can be viewed.
const SettingRelated = "related"

// ParameterViewAlerts makes an invitation without SettingRelated leave that setting unset, instead of false.
const ParameterViewAlerts = "view_alerts"

// Presets of exports.
const (
	presetWholeTree  = "whole-tree"
	presetAlertsOnly = "alerts-only"
	presetCustom     = "custom"
)

// NothingShown is the setting value for "nothing", since an empty value would mean the default.
const NothingShown = "none"

// sortsShown lists the entry types that the shows setting can name, in order.
var sortsShown = []model.EntrySort{model.EntrySetting, model.EntryVariable, model.EntryFunction}

const EverySort = "settings,variables,functions"

var EntitySettings = []model.Setting{
	model.Option(settingPreset, model.Plain, model.String(presetCustom),
		"whole-tree exports everything except secrets and users. alerts-only exports only alerts and their definitions. custom uses the other settings.").ForAdministrators(),
	model.Option(SettingShows, model.Plain, model.String(EverySort),
		"The parts of each context to export: any of settings, variables and functions, separated by commas, or none.").ForAdministrators(),
	model.Option(SettingEvents, model.Plain, model.String(model.SeverityDebug.String()),
		"Minimum severity of exported events: debug, info, notice, warning, error, critical or none.").ForAdministrators(),
	model.TextOption(SettingHide, model.Plain, "Individual settings, variables, functions and events to hide, separated by commas: NAME, or KIND:NAME for one kind of context.").ForAdministrators(),
	model.EmptyOption(SettingRelated, model.Plain, model.TypeBool,
		"Whether the alerts, incidents, checks and maintenance windows of the exported devices and sites are exported too. With the right operate, the other node can then act on them. If unset, it can only view the alerts.").ForAdministrators(),
}

// readEntities parses the settings that select each context's visible entries.
func readEntities(e *access.Export, setting func(string) model.Value) error {
	shown := controller.SplitList(setting(SettingShows).Text())
	for _, sort := range sortsShown {
		if !slices.Contains(shown, sort.String()) {
			e.Without = append(e.Without, sort)
		}
	}
	for _, name := range shown {
		known := slices.ContainsFunc(sortsShown, func(s model.EntrySort) bool { return s.String() == name })
		if !known && (name != NothingShown || len(shown) > 1) {
			return wrongSetting(SettingShows, "it cannot show "+fmt.Sprintf("%.64q", name), "use any of settings, variables and functions, or only none")
		}
	}
	if len(shown) == 0 {
		return wrongSetting(SettingShows, "it is empty", "write none to show the contexts without anything in them")
	}
	if text := setting(SettingEvents).Text(); text == NothingShown {
		e.Without = append(e.Without, model.EntryEvent)
	} else {
		from, err := model.ParseSeverity(text)
		if err != nil {
			return wrongSetting(SettingEvents, err.Error(), "or none for no events")
		}
		e.Events = from
	}
	for _, text := range controller.SplitList(setting(SettingHide).Text()) {
		hidden := access.Hidden{Name: text}
		if kind, name, of := strings.Cut(text, ":"); of {
			hidden = access.Hidden{Kind: kind, Name: name}
		}
		if model.CheckName(hidden.Name) != nil || hidden.Kind != "" && model.CheckName(hidden.Kind) != nil {
			return wrongSetting(SettingHide, fmt.Sprintf("%.64q", text)+" is not a valid entry name", "write it like password, or host:password for contexts of one kind")
		}
		e.Hide = append(e.Hide, hidden)
	}
	return nil
}

// fixedBy lists the settings that each preset fixes, with their required values.
var fixedBy = map[string]map[string]string{
	presetWholeTree: {
		SettingPaths: "/**", SettingKinds: "", SettingExceptKinds: "", SettingShows: EverySort, SettingEvents: model.SeverityDebug.String(), SettingHide: "",
	},
	presetAlertsOnly: {SettingKinds: "", SettingExceptKinds: ""},
}

// applyPreset applies an export's preset. A setting that the preset fixes must keep its default, or
// the two would contradict each other.
func applyPreset(e *access.Export, setting func(string) model.Value) error {
	preset := setting(settingPreset).Text()
	fixed, known := fixedBy[preset]
	if !known && preset != presetCustom {
		return wrongSetting(settingPreset, fmt.Sprintf("%.64q", preset)+" is not a preset", "use whole-tree, alerts-only or custom")
	}
	for _, name := range []string{SettingPaths, SettingKinds, SettingExceptKinds, SettingShows, SettingEvents, SettingHide} {
		if standard, decided := fixed[name]; decided && setting(name).Text() != standard {
			return wrongSetting(name, "the preset "+preset+" fixes this setting", "set preset to custom, or leave "+name+" at its default")
		}
	}
	if preset == presetAlertsOnly {
		e.Kinds = []string{access.KindAlert}
	}
	// An alert repeats the path and values of its subject. So an export that hides kinds or variables
	// includes alerts only if it names the alert kind explicitly.
	withholds := len(e.ExceptKinds)+len(e.Hide) > 0 || slices.Contains(e.Without, model.EntryVariable)
	if withholds && len(e.Kinds) == 0 && !slices.Contains(e.ExceptKinds, access.KindAlert) {
		e.ExceptKinds = append(e.ExceptKinds, access.KindAlert)
	}
	return nil
}

func wrongSetting(name, detail, remedy string) error {
	return &model.Error{Kind: model.KindInvalid, Name: name, Detail: detail, Remedy: remedy}
}
