package models

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/workflows/models/formula"
)

// graph is the dependency graph of computed variables. It assumes that all conditions on tags hold,
// so that no change of tags can create a cycle.
type graph struct {
	models  []*spec
	decider *access.Decider
	labels  map[string]string // of a series, reused
	edges   map[node][]node
	acyclic map[node]bool // no cycle can be reached from these
}

// node is one variable of a model.
type node struct {
	model *spec
	index int
}

func (n node) address() model.Address {
	return model.Address{Path: n.model.path, Name: n.model.variables[n.index].Name}
}

func (m *Models) newGraph(d *access.Decider) *graph {
	labels := map[string]string{"kind": kind, "node": m.Name, "node_id": m.ID.String()}
	return &graph{decider: d, labels: labels, edges: map[node][]node{}, acyclic: map[node]bool{}}
}

func (g *graph) sees(reader *spec, at model.Address) bool {
	entity := access.Entity{Path: at.Path, Kind: kind, Sort: model.EntryVariable, Name: at.Name}
	return g.decider.Decide(access.Question{Principal: reader.author.Principal, Entity: entity, Need: model.RightView}).Allowed
}

func (g *graph) selects(in *input, at model.Address) bool {
	if in.Sort != formula.PromQL {
		return in.selection.Matches(at)
	}
	g.labels["__name__"] = at.Name
	g.labels["path"] = at.Path.String()
	return in.selectors.MaySelect(g.labels)
}

// inputs returns the computed variables that n reads.
func (g *graph) inputs(n node) []node {
	found, known := g.edges[n]
	if known {
		return found
	}
	for i := range n.model.variables[n.index].inputs {
		in := &n.model.variables[n.index].inputs[i]
		if in.Sort == formula.Earlier {
			found = append(found, node{n.model, in.earlier})
			continue
		}
		prefix := in.selection.Pattern.Prefix()
		for _, other := range g.models {
			if !prefix.Contains(other.path) || !n.model.scope.Contains(other.path) {
				continue
			}
			for j := range other.variables {
				if at := (node{other, j}).address(); g.selects(in, at) && g.sees(n.model, at) {
					found = append(found, node{other, j})
				}
			}
		}
	}
	g.edges[n] = found
	return found
}

// cycle returns a chain of inputs that leads from start back to it, or nil.
func (g *graph) cycle(start node) []node {
	visited := map[node]bool{}
	var search func(n node) []node
	search = func(n node) []node {
		if visited[n] || g.acyclic[n] {
			return nil
		}
		visited[n] = true
		for _, next := range g.inputs(n) {
			if next == start {
				return []node{n, next}
			}
			if rest := search(next); rest != nil {
				return append([]node{n}, rest...)
			}
		}
		g.acyclic[n] = !slices.ContainsFunc(g.inputs(n), func(next node) bool { return !g.acyclic[next] })
		return nil
	}
	return search(start)
}

func (g *graph) refuseCycles(s *spec) error {
	for i := range s.variables {
		var names []string
		for _, n := range g.cycle(node{s, i}) {
			if g.sees(s, n.address()) {
				names = append(names, n.address().String())
			} else {
				names = append(names, "another model")
			}
		}
		if names != nil {
			return &model.Error{
				Kind: model.KindInvalid, Name: settingFormulas, Detail: "the formulas form a cycle: " + strings.Join(names, " reads "),
				Remedy: `narrow the pattern, rename the variable, or in PromQL add kind!="model"`,
			}
		}
	}
	return nil
}
