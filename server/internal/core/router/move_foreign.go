package router

import (
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// examineForeign reports a setting that names what moves by its path at another node. It is not rewritten,
// because it may apply to further nodes, where nothing moves.
func (f *rewriter) examineForeign(c *tree.Context) {
	foreign := f.router.Kinds[c.Schema.Kind].Foreign
	if foreign == nil {
		return
	}
	for _, root := range foreign.Roots(c) {
		from, inside := root.Below(f.moved.From)
		if !inside || from.IsRoot() {
			continue
		}
		to, stays := root.Below(f.moved.To)
		if !stays {
			to = from
		}

		there := &references.Move{From: from, To: to}
		for _, r := range there.Edit(references.FormFor(foreign.Means), c.SettingNamed(foreign.Setting)).Replaced {
			n := references.Note{Setting: foreign.Setting, Before: r.Before}
			if stays {
				n.After = r.After
			}
			f.note(c, notRewritten(n, "it has the paths of the node at "+root.String()))
		}
	}
}
