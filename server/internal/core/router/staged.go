package router

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// staged is the tree with one batch's uncommitted changes laid over it.
type staged struct {
	base     controller.View
	put      map[model.Path]*tree.Context // created or changed
	gone     map[model.Path]bool          // contexts of the base tree that were removed
	created  map[model.Path]bool          // paths in put that do not exist in the base tree
	children map[model.Path][]model.Path  // the children of each path that leads to a new context
	listed   map[model.Path]bool          // the paths that are listed in children
}

var _ controller.View = (*staged)(nil)

func newStaged(base controller.View) *staged {
	return &staged{
		base: base, put: map[model.Path]*tree.Context{}, gone: map[model.Path]bool{}, created: map[model.Path]bool{}, children: map[model.Path][]model.Path{},
		listed: map[model.Path]bool{},
	}
}

// Lookup returns the staged context at a path.
func (s *staged) Lookup(path model.Path) (tree.Context, bool) {
	if c := s.put[path]; c != nil {
		return *c, true
	}
	if s.gone[path] {
		return tree.Context{}, false
	}
	return s.base.Lookup(path)
}

// Walk visits the base's contexts and then the new ones, so a new context may come after its
// descendants.
func (s *staged) Walk(path model.Path, descend func(model.Path) bool, visit func(*tree.Context) bool) {
	stopped := false
	s.base.Walk(path, descend, func(c *tree.Context) bool {
		switch changed := s.put[c.Path]; {
		case changed != nil && !s.created[c.Path]:
			stopped = !visit(changed)
		case s.gone[c.Path]:
		default:
			stopped = !visit(c)
		}
		return !stopped
	})
	if !stopped {
		s.walkCreated(path, descend, visit)
	}
}

func (s *staged) walkCreated(at model.Path, descend func(model.Path) bool, visit func(*tree.Context) bool) bool {
	if s.created[at] && !visit(s.put[at]) {
		return false
	}
	below := s.children[at]
	if len(below) == 0 || descend != nil && !descend(at) {
		return true
	}
	for _, child := range below {
		if !s.walkCreated(child, descend, visit) {
			return false
		}
	}
	return true
}

// create stages a new context. Like the tree, it omits the values of secret settings.
func (s *staged) create(p *controller.Proposal, id model.ContextID, label string) {
	c := &tree.Context{ID: id, Path: p.Path, Label: label, Schema: p.Schema}
	c.Settings = settingsAfter(c, p.Settings)
	s.put[p.Path], s.created[p.Path] = c, true
	for at := p.Path; !at.IsRoot() && !s.listed[at]; at = at.Parent() {
		s.listed[at] = true
		s.children[at.Parent()] = append(s.children[at.Parent()], at)
	}
}

// change stages new settings, and a new label if that is not nil.
func (s *staged) change(c *tree.Context, settings []model.Argument, label *string) {
	changed := *c
	changed.Settings = settingsAfter(c, settings)
	if label != nil {
		changed.Label = *label
	}
	s.put[c.Path] = &changed
}

// remove stages the removal of contexts.
func (s *staged) remove(contexts []tree.Context) {
	for i := range contexts {
		path := contexts[i].Path
		if !s.created[path] {
			s.gone[path] = true
		}
		delete(s.put, path)
		delete(s.created, path)
	}
}

func settingsAfter(c *tree.Context, given []model.Argument) []model.Value {
	after := make([]model.Value, len(c.Schema.Settings))
	copy(after, c.Settings)
	for _, a := range given {
		if at := c.Schema.SettingIndex(a.Name); at >= 0 && !c.Schema.Settings[at].Secret {
			after[at] = a.Value
		}
	}
	return after
}

// stagedRights are the caller's rights in a staged tree. They are recomputed only after an edit
// that affects them, so a batch of ten thousand users needs one authorizer.
type stagedRights struct {
	base rights
	view *staged
	who  access.Principal
	made *access.Decider // nil until an edit affects the rights
}

var _ rights = (*stagedRights)(nil)

// Decider returns the authorizer for the staged tree.
func (s *stagedRights) Decider() *access.Decider {
	if s.made != nil {
		return s.made
	}
	return s.base.Decider()
}

// For delegates to the base.
func (s *stagedRights) For(view controller.View, who access.Principal) *access.Decider {
	return s.base.For(view, who)
}

// touched notes that a context was created, changed or removed.
func (s *stagedRights) touched(path model.Path, kind string) {
	if s.dependsOn(path, kind) {
		s.made = s.base.For(s.view, s.who)
	}
}

// dependsOn reports whether the caller's rights may depend on a context.
func (s *stagedRights) dependsOn(path model.Path, kind string) bool {
	if s.who.Link != "" {
		return kind == controller.KindForeign
	}
	userPath, err := controller.UsersPath.Child(s.who.Chain.Person.Name)
	if err != nil || path == userPath {
		return true
	}
	if kind != controller.KindRole {
		return false
	}
	c, there := s.view.Lookup(userPath)
	return there && slices.Contains(controller.SplitList(c.SettingNamed(auth.SettingRoles).Text()), path.Base())
}
