package coverage

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// contentChecks holds, by kind, the settings that make a poll check the answer, and how to advise them.
var contentChecks = map[string]struct {
	settings []string
	advice   string
}{
	"http": {[]string{"body_contains", "body_pattern"}, "set body_contains to a text of the working page"},
	"tcp":  {[]string{"expect", "expect_pattern"}, "set expect to a text of a healthy answer, and send if the server must be asked first"},
	"dns":  {[]string{"expected_answers"}, "set expected_answers"},
}

// addWatches adds this node's checks and definitions, and the alerts that they would raise.
func (v *survey) addWatches() {
	watches := make(alerts.Watches, len(v.entries))
	subjects := make([]model.Path, len(v.entries))
	for i, e := range v.entries {
		subjects[i] = v.subjectOf(e)
		watches[subjects[i]] = &alerts.Watch{}
	}
	uplink, err := controller.LinksPath.Child(v.who.Link) // a local user has none
	if err == nil {
		watches[uplink] = &alerts.Watch{}
	}
	v.Alerts.Suppose(v.who, watches)

	if err == nil {
		v.uplink = &entry{Context: tree.Context{Path: uplink}}
		for _, supposed := range watches[uplink].OnFailure {
			v.uplink.Alerts = append(v.uplink.Alerts, alert{Supposed: supposed})
		}
	}

	for i, e := range v.entries {
		w := watches[subjects[i]]
		if !e.isSite() {
			v.addWatch(e, w)
			v.addTopics(e, w)
			v.addLimits(e, w)
		}
		if !e.isSite() || e.isOwn() {
			v.addBlindness(e, w)
		}
		if e.isSite() && e.isOwn() {
			e.Windows = slices.DeleteFunc(v.Alerts.LongWindows(), func(window model.Path) bool { _, visible := v.visible(window); return !visible })
		}
		if !e.isSite() && e.SettingNamed("offline_after").Equal(model.Duration(0)) && e.Schema.Kind == "push" {
			e.Notified.problem(note{Cause: causeNeverOffline, About: e.Path})
			w.OnFailure = slices.DeleteFunc(w.OnFailure, func(a alerts.Supposed) bool { return !a.Uncertain })
		}

		slices.SortFunc(w.OnFailure, func(a, b alerts.Supposed) int { return a.Definition.Compare(b.Definition) })
		for _, supposed := range w.OnFailure {
			a := alert{Supposed: supposed}
			if e.isSite() {
				a.Link = subjects[i]
			}
			e.Alerts = append(e.Alerts, a)
		}
	}
}

// subjectOf returns the context whose state shows the failure of an entry here, or the root.
func (v *survey) subjectOf(e *entry) model.Path {
	if !e.isSite() {
		return e.Path
	}
	link, direct := v.linkOf(e)
	if !direct {
		return model.Root
	}
	if probe, is := isolation.ProbeOfLink(v.Tree, link.Base()); is && v.Router.Has(probe.Context()) {
		return probe.Context()
	}
	return link
}

func (v *survey) countVisible(definitions []model.Path) (n int) {
	for _, definition := range definitions {
		if _, visible := v.visible(definition); visible {
			n++
		}
	}
	return n
}

func (v *survey) addWatch(e *entry, w *alerts.Watch) {
	e.Checks += w.Checks
	e.Definitions += v.countVisible(w.Definitions)
	checksContent := slices.ContainsFunc(contentChecks[e.Schema.Kind].settings, func(name string) bool { return e.SettingNamed(name).Text() != "" })
	reportsAlarms := e.Schema.Kind == "bacnet" && slices.Contains([]string{"read", "register"}, e.SettingNamed("alarms").Text())
	watchesItself := reportsAlarms || checksContent
	e.Watched.Covered = e.Watched.Covered || e.Checks+e.Definitions > 0 || watchesItself
	if e.Watched.Covered {
		return
	}

	if !w.QuietBy.IsRoot() {
		e.Watched.problem(note{Cause: causeQuietChecks, About: w.QuietBy})
	}
	if _, availability := v.Checks.Rules(e.Path); availability == checks.Awaited || w.Awaited {
		e.Watched.doubt(note{Cause: causeAwaited})
	}
	if !v.seesAllFor(e, alerts.Root) {
		e.Watched.doubt(hidden("alert definitions"))
	}
}
