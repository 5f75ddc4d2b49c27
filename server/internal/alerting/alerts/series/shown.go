package series

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/query/lineage"
)

// shownInputs are the contexts whose values or labels can be in the alerts of a query. Those that reach
// the same series form a group, so that a large one is condensed only once.
type shownInputs struct {
	reach     Set                     // the series that each group reaches, with its name in labelContext
	groups    map[string][]model.Path // by that name, or by the query of a template
	condensed map[string]bool
}

func (v *Observer) groupShown(samples []Sample, routes lineage.Routes, inputs []query.Input) *shownInputs {
	shown := &shownInputs{reach: Set{}, groups: map[string][]model.Path{}, condensed: map[string]bool{}}
	for i := range inputs {
		in := &inputs[i]
		for _, pattern := range routes.Follow(in.Labels[labelName], lineage.AtLeast(in.Labels)) {
			labels := pattern.Known()
			name := fmt.Sprintf("%q", labels)
			if shown.groups[name] == nil {
				labels[labelContext] = name
				shown.reach.Add(labels)
			}
			shown.groups[name] = append(shown.groups[name], in.Address.Path)
		}
	}

	for i := range samples {
		for _, text := range samples[i].asked {
			if _, listed := shown.groups[text]; !listed {
				shown.groups[text] = v.contextsOf(text)
			}
		}
	}
	return shown
}

// contextsOf returns what a template's query reads, or everything if that is not known.
func (v *Observer) contextsOf(text string) (paths []model.Path) {
	var inputs []query.Input
	selectors, err := v.Query.Selectors(text)
	if err == nil {
		inputs, err = v.Query.AllInputs(v.Who, selectors)
	}
	if err != nil {
		return []model.Path{access.NameAllBelow(model.Root)}
	}
	for i := range inputs {
		paths = append(paths, inputs[i].Address.Path)
	}
	return paths
}

// Shown returns the contexts other than its subject whose values or labels the alert of a series can
// show. It is empty if the inputs were not listed this time. For seesWhole, see Sources.
func (o *Outcome) Shown(s *Sample, subject model.Path, seesWhole func(model.Path) bool) (paths []model.Path) {
	if o.shown == nil {
		return nil
	}
	add := func(group string) {
		if !o.shown.condensed[group] {
			o.shown.groups[group] = Condense(o.shown.groups[group], seesWhole)
			o.shown.condensed[group] = true
		}
		paths = append(paths, o.shown.groups[group]...)
	}
	o.shown.reach.each(s.Labels, func(labels map[string]string) { add(labels[labelContext]) })
	for _, text := range s.asked {
		add(text)
	}
	return Condense(slices.DeleteFunc(paths, func(path model.Path) bool { return path == subject }), seesWhole)
}

// NoteSources records what Shown has returned.
func (s *Sample) NoteSources(r *lifecycle.Record, shown []model.Path) {
	if len(shown) == 0 {
		return
	}
	r.Sources = shown
	if s.Texts != nil {
		r.PlainLabels = s.Texts.Constant
	}
}

// constantLabels returns the names of the labels that an alerting rule sets without a template.
func (a *Alerting) constantLabels() []string {
	isTemplate := func(name string) bool { return strings.Contains(a.Labels[name], "{{") }
	return append(slices.DeleteFunc(slices.Sorted(maps.Keys(a.Labels)), isTemplate), SettingAlertName)
}
