package notify

import (
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/notify/labelcheck"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"
)

// labelOrigin is a definition or a stored profile, with the labels that it gives to alerts.
type labelOrigin struct {
	labelcheck.Source
	kind   string
	own    bool
	checks bool // it is the definition that holds the alerts of checks
}

// labelOrigins follows the tree's change log, so that a review does not walk the tree. It starts
// with the first route that names a label.
type labelOrigins struct {
	cursor tree.Cursor
	byPath map[model.Path]*labelOrigin
	mounts []model.Path
}

func givesLabels(c *tree.Context) bool {
	return c.Schema.Kind == alerts.KindDefinition || c.Schema.Kind == storedprofiles.Kind
}

func (o *labelOrigins) update(t *tree.Tree) {
	if o.byPath != nil && o.cursor.Seen == t.ChangeHead() {
		return
	}
	delta, _ := o.cursor.Next(t, givesLabels, func(*tree.Tombstone) bool { return false }) // removals are looked up below
	if o.byPath == nil {
		o.byPath = map[model.Path]*labelOrigin{}
	}

	for i := range delta.Contexts {
		c := &delta.Contexts[i]
		o.byPath[c.Path] = labelOriginOf(c)
	}
	maps.DeleteFunc(o.byPath, func(path model.Path, origin *labelOrigin) bool {
		if !origin.own && origin.Values == nil { // it has no labels, and sites have many such
			return true
		}
		c, there := t.Lookup(path)
		return !there || !givesLabels(&c)
	})
	o.mounts = slices.Collect(maps.Keys(controller.MountPoints(t)))
}

func labelOriginOf(c *tree.Context) *labelOrigin {
	o := &labelOrigin{kind: c.Schema.Kind, own: controller.Own(c)}
	switch name := c.SettingNamed("builtin").Text(); {
	case o.kind == storedprofiles.Kind:
		o.Source = labelcheck.OfProfile(c.SettingNamed(storedprofiles.SettingSource).Text())
	case name == builtin.Checks:
		o.checks = true
	case name == builtin.External:
		o.Open = c.SettingNamed(settingEnabled).Bool()
	default:
		o.Source = labelcheck.OfDefinition(c.SettingNamed)
	}
	return o
}

// labelCoverage is the result of comparing a route's labels with those that alerts can have.
type labelCoverage struct {
	at               time.Time
	problem, warning string
	// seen holds the route's labels that are known only from alerts, such as those from
	// Alertmanager. They stay known after the alerts have closed.
	seen map[[2]string]bool
}

// labelCoverageOf reviews a route at intervals, since profile files and alerts can change what is known.
func (d *dispatcher) labelCoverageOf(r *activeRoute, now time.Time) *labelCoverage {
	c := &r.coverage.labels
	if !c.at.IsZero() && now.Sub(c.at).Abs() < coverageEvery {
		return c
	}
	c.at = now

	var groupBy []string
	for _, field := range r.route.GroupBy {
		if name, isLabel := strings.CutPrefix(field, "labels."); isLabel {
			groupBy = append(groupBy, name)
		}
	}
	if r.route.labels.IsZero() && len(groupBy) == 0 {
		return c
	}

	review := labelcheck.NewReview(r.route.labels, groupBy)
	d.origins.update(d.cfg.Tree)
	d.addOrigins(review, r.route)
	if c.problem, c.warning = review.Verdict(); c.problem+c.warning != "" {
		d.addAlerts(review, r.route, c)
		c.problem, c.warning = review.Verdict()
	}
	return c
}

// takesFrom reports whether a route can take the alerts of a definition.
func (r *route) takesFrom(definition model.Path) bool {
	return r.within.Contains(definition) && selects(r.definitions, definition)
}

// addOrigins adds the labels of the definitions and profiles that the route's author may see.
// Hidden ones count as unknown.
func (d *dispatcher) addOrigins(review *labelcheck.Review, r *route) {
	_, decider := d.authorshipOf(r)
	readable := func(path model.Path, kind string, settings ...string) bool {
		if r.author == nil {
			return r.within.Contains(path)
		}
		return series.Readable(decider, r.author.Principal, path, kind, settings...)
	}

	// A site may run another release, have profile files, or export only a part of what it has.
	takesChecks := slices.ContainsFunc(d.origins.mounts, func(point model.Path) bool { return r.within.Contains(point) && mayBeBelow(r.definitions, point) })
	if takesChecks {
		review.AddUnknown()
	}

	var profiles []model.Path
	for path, o := range d.origins.byPath {
		switch {
		case o.kind == storedprofiles.Kind:
			profiles = append(profiles, path)
		case !r.takesFrom(path):
		case o.checks:
			takesChecks = true
		case readable(path, o.kind, series.SettingQuery, series.SettingLabels, series.SettingAlertName):
			review.Add(&o.Source)
		default:
			review.AddUnknown()
		}
	}
	if !takesChecks {
		return
	}

	names, complete := d.cfg.CheckNames(r.within, func(c *tree.Context) bool { return readable(c.Path, c.Schema.Kind) })
	for _, path := range profiles {
		if o := d.origins.byPath[path]; readable(path, o.kind, storedprofiles.SettingSource) {
			review.Add(&o.Source)
		} else if o.own {
			complete = false
		}
	}
	source := labelcheck.OfChecks(slices.Collect(maps.Keys(names)), complete)
	review.Add(&source)
}

// addAlerts adds the labels of the open alerts that the route's author may see, and those seen before.
func (d *dispatcher) addAlerts(review *labelcheck.Review, r *route, c *labelCoverage) {
	if c.seen == nil {
		c.seen = map[[2]string]bool{}
	}
	for label := range c.seen {
		review.AddLabel(label[0], label[1])
	}

	for _, a := range d.open {
		matches := r.labels.Matches(a.Labels)
		relevant := r.takesFrom(a.Definition) && (matches || review.Learns(a.Labels))
		if !relevant || d.visibilityOf(r, a) != alertVisible {
			continue
		}
		if matches { // it may have been raised before its rule changed
			review.AddUnknown()
		}

		origin := d.origins.byPath[a.Definition]
		for name, value := range a.Labels {
			review.AddLabel(name, value)
			declared := origin != nil && (origin.Fixes(name) || origin.checks)
			if declared || !review.Uses(name) {
				continue
			}
			if !review.Names(name, value) {
				value = ""
			}
			c.seen[[2]string{name, value}] = true
		}
	}
}
