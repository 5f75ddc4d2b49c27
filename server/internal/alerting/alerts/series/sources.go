package series

import (
	"maps"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/timeseries/query"
)

// Limits on the contexts that an alert lists as the sources of its value. Above fewSources,
// contexts are replaced by folders in which the definition's author may see everything. Above
// maxSources, they are replaced by any folders.
const (
	fewSources = 16
	maxSources = 256
)

// findSources lists the inputs, if a series may show something of a context that it is not about. That
// costs as much as a query, so it waits a minute unless an alert changes or the number of inputs does.
func (v *Observer) findSources(o *Outcome, selectors query.Selectors, changes bool) error {
	aggregates := slices.ContainsFunc(o.Samples, func(s Sample) bool {
		return s.Verdict.Persists() && pathOf(s.Labels) == ""
	})
	due := changes || o.Selected != v.listed.selected || v.Time.Sub(v.listed.at).Abs() >= time.Minute
	if !due || !slices.ContainsFunc(o.Samples, func(s Sample) bool { return s.Verdict.Persists() }) {
		return nil
	}
	routes, err := v.Query.Routes(v.rule.Query)
	if err != nil {
		return err
	}
	routes = routes.Shown()
	if !aggregates && routes.Keep("path") && !slices.ContainsFunc(o.Samples, func(s Sample) bool { return len(s.asked) > 0 }) {
		return nil
	}

	inputs, err := v.Query.AllInputs(v.Who, selectors)
	if err != nil {
		return err
	}
	v.listed.at = v.Time
	v.listed.selected = o.Selected
	o.sources = Set{}
	for i := range inputs {
		labels := maps.Clone(inputs[i].Labels)
		labels[labelContext] = inputs[i].Address.Path.String()
		o.sources.Add(labels)
	}
	o.shown = v.groupShown(o.Samples, routes, inputs)
	return nil
}

// labelContext holds the path of an input in Outcome.sources. No query can produce such a label.
const labelContext = "\x00context"

// Sources returns the contexts from which a series can be computed, as access.Subject.Named lists them.
// seesWhole reports whether the definition's author sees everything below a path. The list is
// empty if the inputs were not listed this time.
func (o *Outcome) Sources(seriesLabels map[string]string, seesWhole func(model.Path) bool) []model.Path {
	named := map[model.Path]bool{}
	add := func(input map[string]string) {
		path, _ := model.ParsePath(input[labelContext]) // findSources wrote it
		named[path] = true
	}
	o.sources.each(seriesLabels, add)
	if len(named) == 0 { // the query has rewritten its labels
		o.sources.each(nil, add)
	}
	return Condense(slices.Collect(maps.Keys(named)), seesWhole)
}

// Condense sorts a list of sources, and shortens a long one by naming folders instead, the deepest first.
// The alert is then hidden from more readers, never from fewer.
func Condense(named []model.Path, seesWhole func(model.Path) bool) []model.Path {
	named = replaceWithFolders(named, fewSources, seesWhole)
	return replaceWithFolders(named, maxSources, func(model.Path) bool { return true })
}

// replaceWithFolders replaces paths with their allowed folders, deepest first, until at most limit
// are left or no folder remains.
func replaceWithFolders(named []model.Path, limit int, allowed func(model.Path) bool) []model.Path {
	named, depth := withoutCovered(named), 0
	for _, path := range named {
		depth = max(depth, path.Depth())
	}

	for ; depth > 0 && len(named) > limit; depth-- {
		verdicts := map[model.Path]bool{}
		for i, path := range named {
			folder := path
			for folder.Depth() >= depth {
				folder = folder.Parent()
			}
			if _, asked := verdicts[folder]; !asked && folder != path {
				verdicts[folder] = allowed(folder)
			}
			if folder != path && verdicts[folder] {
				named[i] = access.NameAllBelow(folder)
			}
		}
		named = withoutCovered(named)
	}
	return named
}

// withoutCovered returns a sorted copy without repeats, and without what a listed folder stands for.
func withoutCovered(named []model.Path) []model.Path {
	listed := map[model.Path]bool{}
	for _, path := range named {
		listed[path] = true
	}
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(listed), model.Path.Compare), func(path model.Path) bool {
		for folder := path; !folder.IsRoot(); {
			folder = folder.Parent()
			if all := access.NameAllBelow(folder); all != path && listed[all] {
				return true
			}
		}
		return false
	})
}
