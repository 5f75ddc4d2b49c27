package server

import (
	"context"

	"banyan/model"
	"banyan/proto/apiv1"
)

// KindSearch is the kind of a search that is kept under a name.
const KindSearch = "search"

// What is set for a search, besides path.
const (
	settingSeverity = "severity"
	settingSource   = "source"
	settingLog      = "log"
	settingCalled   = "name"
	settingText     = "text"
	settingWhere    = "where"
	settingSince    = "since"
)

// searchSchema has what a request can say of events, by the same names. In which order they come is not there: a request always says it.
var searchSchema = model.Schema{
	Kind: KindSearch, Description: "A search for events, kept under a name. Whoever may see it may use it, and finds what they may see themselves.",
	Settings: []model.Setting{
		{Name: settingPath, Type: model.TypeString, Right: model.RightConfigure, Description: "Only events of contexts at and below it."},
		{Name: settingSeverity, Type: model.TypeString, Right: model.RightConfigure, Description: "Only of this one and above: debug, info, notice, warning, error, critical."},
		{Name: settingSource, Type: model.TypeString, Right: model.RightConfigure, Description: "Only of this source: a host, an address."},
		{Name: settingCalled, Type: model.TypeString, Right: model.RightConfigure, Description: "Only this sort of event: message, trap, link."},
		{Name: settingText, Type: model.TypeString, Right: model.RightConfigure, Description: "Only with all these words in the message; link* stands for all words that begin so."},
		{Name: settingWhere, Type: model.TypeString, Right: model.RightConfigure, Description: "Only those for which this condition in CEL holds, like fields.level < 0.2."},
		{Name: settingSince, Type: model.TypeDuration, Default: model.Duration(0), Right: model.RightConfigure, Description: "Only of the last so long before it is used, like 24h; 0s is all."},
		{Name: settingLog, Type: model.TypeString, Default: model.String(model.LogEvent.String()), Right: model.RightConfigure, Description: "Which log: event, or alert for what somebody must look at."},
	},
}

// searchOf is what settings of a search ask for, but for since when.
func searchOf(setting func(string) model.Value) *apiv1.SearchRequest {
	text := func(name string) string { return setting(name).Text() }
	return &apiv1.SearchRequest{
		Filter: &apiv1.EventFilter{
			Path: text(settingPath), Severity: text(settingSeverity), Source: text(settingSource), Name: text(settingCalled), Text: text(settingText), Where: text(settingWhere),
		},
		Log: text(settingLog),
	}
}

// checkSearch says what is wrong with a search that is to be kept.
func checkSearch(setting func(string) model.Value) error {
	q := searchOf(setting)
	if _, err := parseFilter(q.GetFilter()); err != nil {
		return err
	}
	if since := setting(settingSince).Duration(); since < 0 {
		return &model.Error{Kind: model.KindInvalid, Detail: "since is " + since.String() + ", which has not come yet", Remedy: "write how long ago, like 24h"}
	}
	_, err := model.ParseLog(q.GetLog())
	return err
}

// searchControl is the controller of searches that are kept.
type searchControl struct{ passive }

// Check refuses a search that cannot be done.
func (searchControl) Check(_ context.Context, p *Proposal) error {
	if p.Op == OpRemove {
		return nil
	}
	if p.Op == OpCreate && p.Path.Parent() != searchesPath {
		return misplaced(KindSearch, searchesPath)
	}
	return checkSearch(p.After)
}
