package query

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/history"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/tags"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// The labels of every series, in alphabetical order.
const (
	labelName   = "__name__"
	labelKind   = "kind"
	labelNode   = "node"
	labelNodeID = "node_id"
	labelPath   = "path"
)

var labelNames = []string{labelName, labelKind, labelNode, labelNodeID, labelPath}

// variable is a series.
type variable struct {
	*model.Variable
	path  model.Path
	id    model.ContextID
	kind  string
	owner tree.Hop
	tags  model.Tags // and the labels that it was pushed with
}

func (v *variable) label(name string) string {
	switch name {
	case labelName:
		return v.Name
	case labelKind:
		return v.kind
	case labelNode:
		return v.owner.Name
	case labelNodeID:
		return v.owner.Node.String()
	case labelPath:
		return v.path.String()
	}
	return v.tags[name]
}

func (v *variable) labels() labels.Labels {
	pairs := make([]string, 0, 2*(len(labelNames)+len(v.tags)))
	for _, name := range labelNames {
		pairs = append(pairs, name, v.label(name))
	}
	for key, value := range v.tags {
		pairs = append(pairs, key, value)
	}
	return labels.FromStrings(pairs...)
}

func (v *variable) matches(matchers []*labels.Matcher) bool {
	for _, m := range matchers {
		if !m.Matches(v.label(m.Name)) {
			return false
		}
	}
	return true
}

// each visits the numeric variables that somebody may see and that match, until visit returns false.
func (e *Engine) each(who access.Principal, matchers []*labels.Matcher, visit func(*variable) bool) {
	var ofName, ofContext, ofTags []*labels.Matcher
	decider, root := e.cfg.Policies.Decider(), model.Root
	descend := func(at model.Path) bool { return decider.MayMatchBelow(who, at) }
	for _, m := range matchers {
		if m.Name == labelName {
			ofName = append(ofName, m)
			continue
		}
		if !slices.Contains(labelNames, m.Name) {
			ofTags = append(ofTags, m)
			continue
		}
		ofContext = append(ofContext, m)
		if at, err := model.ParsePath(m.Value); err == nil && m.Name == labelPath && m.Type == labels.MatchEqual {
			root, descend = at, func(model.Path) bool { return false }
		}
	}
	named := map[*model.Schema][]*model.Variable{} // many contexts share a schema
	type match struct {
		variable
		candidates []*model.Variable
		pushed     map[string]string
	}
	var found []match
	e.cfg.Tree.Walk(root, descend, func(c *tree.Context) bool {
		candidates, known := named[c.Schema]
		if !known {
			for i := range c.Schema.Variables {
				if v := (variable{Variable: &c.Schema.Variables[i]}); archive.Numeric(v.Type) && v.matches(ofName) {
					candidates = append(candidates, v.Variable)
				}
			}
			named[c.Schema] = candidates
		}
		if len(candidates) == 0 {
			return true
		}
		for _, m := range ofTags { // spares most pushed series the decoding of their labels
			if value, found := history.PushedLabel(c, m.Name); found && !m.Matches(value) {
				return true
			}
		}
		v := variable{path: c.Path, id: c.ID, kind: c.Schema.Kind, owner: e.cfg.History.Owner(c)}
		if v.matches(ofContext) {
			found = append(found, match{v, candidates, history.PushedLabels(c)})
		}
		return true
	})
	reader := tags.NewReader(e.cfg.Tree, decider, who) // it cannot be used during the walk
	for i := range found {
		v := &found[i].variable
		if v.tags = withPushed(reader.At(v.path), found[i].pushed); !v.matches(ofTags) {
			continue
		}
		for _, v.Variable = range found[i].candidates {
			entity := access.Entity{Path: v.path, Kind: v.kind, Name: v.Name, Sort: model.EntryVariable}
			if decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed && !visit(v) {
				return
			}
		}
	}
}

// find returns at most limit variables that match any of the selectors. One that is mounted twice
// counts once, so that sums are right.
func (e *Engine) find(who access.Principal, limit int, selectors ...[]*labels.Matcher) ([]variable, error) {
	type identity struct {
		model.ContextID
		name string
	}
	var found []variable
	seen := map[identity]bool{}
	for _, matchers := range selectors {
		e.each(who, matchers, func(v *variable) bool {
			if id := (identity{v.id, v.Name}); !seen[id] {
				seen[id], found = true, append(found, *v)
			}
			return len(found) <= limit
		})
	}
	if len(found) > limit {
		return nil, model.Errorf(model.KindExhausted, "the query selects more than %d series: narrow it by node, kind or path", maxSeries)
	}
	return found, nil
}
