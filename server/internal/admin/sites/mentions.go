package sites

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// referrers returns, in path order, one node's contexts below a root that can have paths in their
// settings. It leaves out those at and below except.
func (s *Service) referrers(root model.Path, owner model.NodeID, except model.Path) (found []tree.Context) {
	isRef := func(v model.Value) bool { return v.Type() == model.TypeRef }
	s.cfg.Tree.Walk(root, func(path model.Path) bool { return !except.Contains(path) }, func(c *tree.Context) bool {
		hasPaths := s.cfg.Kinds.Declared(c.Schema.Kind).Means(model.HoldsPaths) || c.Schema.Kind == access.KindOverride || slices.ContainsFunc(c.Settings, isRef)
		if hasPaths && s.cfg.History.Owner(c).Node == owner && !except.Contains(c.Path) {
			found = append(found, *c)
		}
		return true
	})
	slices.SortFunc(found, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	return found
}

// mention is a setting that names something that moves.
type mention struct {
	setting       string
	before, after string      // the first such path in it
	value         model.Value // rewritten
	others        bool        // the context also names other paths
}

// mentionsIn returns the settings of a context that name what moves. texts is the move in the paths of the
// context's owner, which text settings use. refs is the move in this node's paths, which references use.
func mentionsIn(c *tree.Context, declared *model.Schema, texts, refs *references.Move) (found []mention) {
	others := false
	for i, value := range c.Settings {
		name := c.Schema.Settings[i].Name
		if target, inside := value.Ref(); inside && refs.From.Contains(target.Path) {
			moved := router.Relocate(value, refs.NewPath)
			after, _ := moved.Ref()
			found = append(found, mention{setting: name, before: target.String(), after: after.String(), value: moved})
		}

		if form, holdsPaths := references.FormOf(declared, name); holdsPaths {
			edit := texts.Edit(form, value)
			others = others || edit.Others || len(edit.Unclear) > 0
			if len(edit.Replaced) > 0 {
				found = append(found, mention{setting: name, before: edit.Replaced[0].Before, after: edit.Replaced[0].After, value: edit.Value})
			}
		}
	}

	for i := range found {
		found[i].others = others
	}
	return found
}
