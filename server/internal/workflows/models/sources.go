package models

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/workflows/models/formula"
	"banyan/tree"
)

// sourceSearch traces a result back through the formulas that compute it.
type sourceSearch struct {
	*Models
	who     access.Principal
	decider *access.Decider
	tags    *tags.Reader
	visited map[model.Address]bool
	found   []series.ModelSource
}

// Sources lists the variables that a result of a model is computed from, through any other models, as
// far as a principal may see them.
func (m *Models) Sources(who access.Principal, result model.Address) []series.ModelSource {
	d := m.Decider()
	s := sourceSearch{Models: m, who: who, decider: d, tags: tags.NewReader(m.Tree, d, who), visited: map[model.Address]bool{}}
	s.trace(series.ModelSource{Address: result, Kind: kind})
	return s.found
}

func (s *sourceSearch) trace(from series.ModelSource) {
	if s.visited[from.Address] || len(s.found) >= maxMatches {
		return
	}
	s.visited[from.Address] = true
	if from.Kind != kind {
		s.found = append(s.found, from)
		return
	}

	c, exists := s.Tree.Lookup(from.Address.Path)
	if !exists || c.SettingNamed(settingEnabled).Equal(model.Bool(false)) {
		return
	}
	variables, _ := s.compile(c.SettingNamed(settingFormulas).Text()) // a wrong formula reads nothing
	at := slices.IndexFunc(variables, func(v variable) bool { return v.Name == from.Address.Name })
	if at < 0 {
		return
	}

	for i := range variables[at].inputs {
		in := &variables[at].inputs[i]
		for _, next := range s.selectedBy(&c, in) {
			next.Optional = from.Optional || in.Sort == formula.Good
			s.trace(next)
		}
	}
}

func (s *sourceSearch) selectedBy(c *tree.Context, in *input) (all []series.ModelSource) {
	switch {
	case in.Sort == formula.Earlier:
		return []series.ModelSource{{Address: model.Address{Path: c.Path, Name: in.Text}, Kind: kind}}
	case in.Sort == formula.PromQL:
		root, _ := model.ParsePath(s.mountOf(c)) // the root if it is empty
		inputs := s.Query.InputsBelow(s.who, root, in.selectors)
		for i := range inputs {
			all = append(all, series.ModelSource{Address: inputs[i].Address, Kind: inputs[i].Kind, Wildcard: true})
		}
		return all
	}

	selection := in.selection
	var err error
	if selection.Pattern, err = model.ParsePattern(s.mountOf(c) + selection.Pattern.String()); err != nil {
		return nil
	}
	selection.Each(s.Tree, s.decider, s.who, func(owner *tree.Context, v *model.Variable) {
		if v.Type.IsScalar() || in.Sort == formula.Text {
			at := model.Address{Path: owner.Path, Name: v.Name}
			all = append(all, series.ModelSource{Address: at, Kind: owner.Schema.Kind, Wildcard: strings.Contains(in.Text, "*")})
		}
	})
	return slices.DeleteFunc(all, func(source series.ModelSource) bool {
		return !in.tags.IsZero() && !in.tags.Matches(s.tags.At(source.Address.Path))
	})
}

// mountOf returns the path at which the owner of a model is mounted. It is empty for this node.
func (s *sourceSearch) mountOf(c *tree.Context) string {
	if controller.Own(c) {
		return ""
	}
	if len(c.Route) == 1 {
		return s.Subjects.PointOf(c.Path).String()
	}
	top := c.Path
	for {
		above, exists := s.Tree.Lookup(top.Parent())
		if !exists || len(above.Route) != len(c.Route) {
			return top.Parent().String()
		}
		top = above.Path
	}
}
