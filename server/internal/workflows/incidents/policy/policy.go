// Package policy reads the settings of incident policies and procedures, and decides which incident
// an alert joins. It has no clock and no storage, and checks no rights.
package policy

import (
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/workflows/incidents/timeline"
)

// Kind is the kind of a policy.
const Kind = "incident-policy"

// Root is the folder of policies.
var Root = model.MustPath("/incident-policies")

// Schema declares a policy.
var Schema = model.Schema{
	Kind: Kind, Description: "Opens incidents for alerts, and groups those that belong together.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its incidents are no longer opened",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Watches: true, Alerting: true,
	},
	Form: form,
	Settings: append([]model.Setting{
		model.Option("enabled", model.Plain, model.Bool(true), "False opens and resolves no more incidents."),
		model.Option("severity", model.Plain, model.String("warning"), "The minimum severity of an alert."),
		model.TextOption("paths", model.HoldsPathList|model.HoldsSubtrees, "Patterns for what an alert is about, separated by commas. Empty takes all."),
		model.TextOption("definitions", model.HoldsPathList|model.HoldsSubtrees, "Patterns for an alert's definition, such as /**/alerts/hot. Empty takes all."),
		model.TextOption("tags", model.Plain, "A selector for the tags of what an alert is about, such as env=prod."),
		model.TextOption("labels", model.Plain, "A selector for the labels of an alert, such as check=port-down."),
		model.Option("mounted", model.Plain, model.Bool(true), "Also take the alerts of the nodes below that are in no incident there."),
		model.Option("group_by", model.Plain, model.String(byCause), "Alerts that share these are one incident: cause, site, definition or tags.NAME, separated by commas."),
		model.Option("group_outages", model.Plain, model.Bool(true), "Makes one incident of a site's outage: its lost power or link, and its devices that go down or restart."),
		model.Option("within", model.Plain, model.Duration(15*time.Minute), "How long after an incident's latest alert another may join it."),
		model.TextOption("title", model.Plain, "The title, with {message}, {label}, {site} or {tags.NAME} of the first alert. Empty is its message."),
		model.TextOption("owner", model.Plain, "A user's name, or the path of a rota for whoever is on call."),
		model.TextOption("procedure", model.Plain, "The checklist to attach, such as /procedures/flood."),
		model.Option("resolve_after", model.Plain, model.Duration(0), "Resolves an incident when all its alerts have been clear for this long. 0s leaves that to users."),
		model.Option("per_tenant", model.Risk, model.Bool(false), "For the provider: opens the incident for a tenant's alert in that tenant, whose users then see it and work on it."),
	}, runas.Settings...),
	Variables: []model.Variable{{Name: VariableProblem, Type: model.TypeString, Description: "Why it does not work; empty if it does."}},
}

// VariableProblem is the only variable of a policy.
const VariableProblem = "problem"

// Policy holds the validated settings of a policy.
type Policy struct {
	Path                 model.Path
	Enabled, PerTenant   bool
	Within, ResolveAfter time.Duration
	Owner, Procedure     string

	mounted            bool
	groupOutages       bool
	severity           model.Severity
	paths, definitions []model.Pattern
	tags, labels       tags.Selector
	groupBy            []string
	title              string
}

// New validates the settings of the policy at path.
func New(path model.Path, get func(string) model.Value) (p *Policy, err error) {
	trimmed := func(name string) string { return strings.TrimSpace(get(name).Text()) }
	p = &Policy{
		Path: path, Enabled: get("enabled").Bool(), Within: get("within").Duration(), ResolveAfter: get("resolve_after").Duration(),
		Owner: trimmed("owner"), Procedure: trimmed("procedure"),
		mounted: get("mounted").Bool(), groupBy: controller.SplitList(trimmed("group_by")), title: trimmed("title"),
		groupOutages: get("group_outages").Bool(), PerTenant: get("per_tenant").Bool(),
	}

	if p.severity, err = model.ParseSeverity(trimmed("severity")); err != nil {
		return nil, invalid.In("severity", err)
	}
	for name, into := range map[string]*[]model.Pattern{"paths": &p.paths, "definitions": &p.definitions} {
		if *into, err = subtrees(name, trimmed(name)); err != nil {
			return nil, invalid.In(name, err)
		}
	}

	for name, into := range map[string]*tags.Selector{"tags": &p.tags, "labels": &p.labels} {
		if *into, err = tags.ParseSelector(trimmed(name)); err != nil {
			return nil, invalid.In(name, err)
		}
	}
	for _, name := range []string{"within", "resolve_after"} {
		if d := get(name).Duration(); d < 0 {
			return nil, invalid.Setting(name, "use 0s or more", "%s is negative", d)
		}
	}
	return p, p.checkTexts()
}

func (p *Policy) checkTexts() error {
	for _, field := range p.groupBy {
		if err := checkField("group_by", field, groupFields); err != nil {
			return err
		}
	}
	for _, match := range placeholder.FindAllStringSubmatch(p.title, -1) {
		if err := checkField("title", match[1], titleFields); err != nil {
			return err
		}
	}

	assignment := timeline.Entry{ID: timeline.CallerID(), Kind: timeline.KindOwner, Value: p.Owner}
	if err := assignment.Validate(); err != nil {
		return invalid.In("owner", err)
	}
	if p.title == "" {
		return nil
	}
	return invalid.In("title", timeline.CheckTitle(p.title))
}

func checkField(setting, field string, known []string) error {
	if tag, isTag := strings.CutPrefix(field, tagPrefix); isTag && tag != "" || slices.Contains(known, field) {
		return nil
	}
	return invalid.Setting(setting, yamlfile.DidYouMean(field, append(slices.Clone(known), "tags.NAME")), "there is no field %.40q", field)
}

// subtrees reads a list of patterns. One without a wildcard includes all below it, as in a route.
func subtrees(setting, list string) ([]model.Pattern, error) {
	patterns, err := controller.ParsePatterns(setting, list)
	for i := 0; i < len(patterns) && err == nil; i++ {
		if text := patterns[i].String(); !strings.Contains(text, "*") {
			patterns[i], err = model.ParsePattern(strings.TrimSuffix(text, "/") + "/**")
		}
	}
	return patterns, err
}

func selects(patterns []model.Pattern, path model.Path) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(p model.Pattern) bool { return p.Matches(path) })
}

// Matches reports whether the policy takes an alert. tagsAt returns the tags of a context.
func (p *Policy) Matches(a *alerts.Alert, tagsAt func(model.Path) model.Tags) bool {
	if a.Severity < p.severity || len(a.Via) > 0 && !p.mounted {
		return false
	}
	if !selects(p.definitions, a.Definition) || !p.labels.Matches(a.Labels) {
		return false
	}

	// A policy for a site, or for something there, also takes the alert that the site is unreachable.
	cutOff := slices.ContainsFunc(a.Quote().Sites, func(site model.Path) bool {
		return slices.ContainsFunc(p.paths, func(pattern model.Pattern) bool { return pattern.MayMatchBelow(site) })
	})
	inPaths := cutOff || selects(p.paths, a.Path)
	return inPaths && (p.tags.IsZero() || p.tags.Matches(tagsAt(a.Path)))
}
