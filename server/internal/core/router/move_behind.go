package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// LeftBehind returns the node's own contexts that would stop covering what moves, including those that
// are hidden from the caller. It changes nothing.
func (r *Router) LeftBehind(ctx context.Context, who access.Principal, moved *references.Move, rights bool) []tree.Context {
	return r.newMoveBatch(who, moved, rights, true).rewriteReferences(ctx).behind
}

// noteBehind adds a context to behind if a report line says that it no longer covers what moves.
// Access rules do not count, because a user who loses access notices. An export does count, because
// the tier above would silently stop paging.
func (f *rewriter) noteBehind(c *tree.Context, n *references.Note) {
	isLoss := n.Outcome == references.Deselected || n.Outcome == references.NotRewritten || n.Outcome == references.NeedsRights
	isAccessRule := f.declared(c).Declared(n.Setting).Means.Has(model.HoldsGrants) && c.Schema.Kind != controller.KindExport
	if isLoss && !isAccessRule {
		f.leaveBehind(c)
	}
}

func (f *rewriter) leaveBehind(c *tree.Context) {
	if !slices.ContainsFunc(f.behind, func(other tree.Context) bool { return other.ID == c.ID }) {
		f.behind = append(f.behind, *c)
	}
}

// compareRoot reports an export whose root contains a moving site only at its old path.
func (f *rewriter) compareRoot(c *tree.Context) {
	if !f.moved.Extends || c.Schema.Kind != controller.KindExport {
		return
	}
	root, err := model.ParsePath(c.SettingNamed("root").Text())
	isAbove := err == nil && root.Contains(f.moved.From.Parent())
	if isAbove && !root.Contains(f.moved.To) {
		f.noteSelection(c, "root", &references.Edit{Lost: root.String()})
	}
}

// compareVisibility notes a definition that covers a moving site, but whose author will not see all
// of the site afterwards. It reports whether it added a note.
func (f *rewriter) compareVisibility(c *tree.Context, author access.Principal) bool {
	if !f.moved.Extends || !f.covers(c) {
		return false
	}
	path, before, after := f.changedRight(author, func(before, after model.Right) bool { return before >= model.RightView && after < model.RightView })
	if before == after {
		return false
	}

	f.leaveBehind(c)
	f.noteAuthor(c, author, path, before, after)
	return true
}

// covers reports whether a definition selects something that moves, by a pattern or by having none.
func (f *rewriter) covers(c *tree.Context) bool {
	for _, s := range c.Schema.Settings {
		if form, holdsPaths := references.FormOf(f.declared(c), s.Name); holdsPaths && f.moved.Selecting(form, c.SettingNamed(s.Name).Text()) != "" {
			return true
		}
	}
	namesNoPaths := c.SettingNamed("watch").Text() == "" && c.SettingNamed("paths").Text() == ""
	return namesNoPaths && f.declared(c).Traits.Alerting
}

func (f *rewriter) noteAuthor(c *tree.Context, author access.Principal, path model.Path, before, after model.Right) {
	f.note(c, references.Note{
		Setting: runas.SettingAuthor, Outcome: references.RightsChange, Before: before.String(), After: after.String(),
		Detail: "it runs with the rights of " + author.Chain.Person.Name + " on " + path.String(),
	})
}
