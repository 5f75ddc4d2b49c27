package search

import (
	"context"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
)

// KindSearch is the kind of a saved search.
const KindSearch = "search"

// Settings of a saved search, besides path.
const (
	SettingSeverity = "severity"
	SettingSource   = "source"
	SettingLog      = "log"
	settingName     = "name"
	SettingText     = "text"
	SettingWhere    = "where"
	SettingSince    = "since"
	settingAnywhere = "anywhere"
)

// SearchSchema has the filter fields of a search request, under the same names. It has no sort
// order, since each request gives that.
var SearchSchema = model.Schema{
	Kind: KindSearch, Description: "A saved event search. Anyone who can see it can run it, and gets only the events they may see.",
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed},
	Form: model.Form{
		{Setting: "text", Basic: true},
		{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
		{Setting: "path", Basic: true, Syntax: model.SyntaxPath},
		{Setting: "since", Basic: true},
		{Setting: "where", Syntax: model.SyntaxCode},
		{Setting: "log", Choices: []string{"event", "alert"}},
	},
	Settings: []model.Setting{
		model.TextOption(controller.SettingPath, model.HoldsSubtrees, "Only events of contexts at and below this path."),
		model.TextOption(SettingSeverity, model.Plain, "Minimum severity: debug, info, notice, warning, error or critical."),
		model.TextOption(SettingSource, model.Plain, "Only events from this source, such as a host name or an address."),
		model.TextOption(settingName, model.Plain, "Only events with this name, such as message, trap or link."),
		model.TextOption(SettingText, model.Plain, "Terms that must all occur in the message. link* is a prefix; a term with punctuation and a quoted phrase match as written."),
		model.TextOption(SettingWhere, model.HoldsCode, "Only events that meet this CEL condition, such as fields.level < 0.2."),
		model.Option(SettingSince, model.Plain, model.Duration(0), "How far back to search, such as 24h. 0s means no limit."),
		model.Option(SettingLog, model.Plain, model.String(model.LogEvent.String()), "The log to search: event or alert."),
		model.Option(settingAnywhere, model.Plain, model.Bool(false), "Whether the terms of text may also occur in an event's host or program."),
	},
}

// SearchOf builds the request for a saved search, except for its time range.
func SearchOf(setting func(string) model.Value) *apiv1.SearchRequest {
	text := func(name string) string { return setting(name).Text() }
	return &apiv1.SearchRequest{
		Filter: &apiv1.EventFilter{
			Path: text(controller.SettingPath), Severity: text(SettingSeverity), Source: text(SettingSource), Name: text(settingName), Text: text(SettingText), Where: text(SettingWhere),
			Anywhere: setting(settingAnywhere).Bool(),
		},
		Log: text(SettingLog),
	}
}

// CheckSearch validates the settings of a saved search.
func CheckSearch(setting func(string) model.Value) error {
	q := SearchOf(setting)
	if _, err := ParseFilter(q.GetFilter()); err != nil {
		return err
	}
	if since := setting(SettingSince).Duration(); since < 0 {
		return &model.Error{Kind: model.KindInvalid, Detail: "since is " + since.String() + ", which is in the future", Remedy: "write how long ago, like 24h"}
	}
	_, err := model.ParseLog(q.GetLog())
	return err
}

// searchControl is the controller of saved searches.
type searchControl struct{ controller.Passive }

// Check refuses an invalid or misplaced search.
func (searchControl) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if p.Op == controller.OpCreate && p.Path.Parent() != controller.SearchesPath {
		return controller.Misplaced(KindSearch, controller.SearchesPath)
	}
	return CheckSearch(p.After)
}
