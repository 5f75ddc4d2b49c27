package subjects

import (
	"cmp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// EventPrefix begins the names of the events of a definition that are transitions of its alerts.
const EventPrefix = "alert_"

// Fields of a transition that say what it is about, as paths of its owner.
const (
	FieldDefinition = "definition"
	FieldSubject    = "subject"
	FieldSites      = "sites"   // of link-down: the mount points, separated by commas
	FieldNamed      = "named"   // further contexts in its message, separated by commas
	FieldSources    = "sources" // those whose values or labels it shows
	// FieldAnchor finds the subject after a move: the ID of its device, followed by its path below that.
	FieldAnchor = "anchor"
	FieldText   = "text"
)

// Kinds of transitions whose text names another context.
const (
	KindMaintenance = "maintenance"
	KindAction      = "action"
	// WindowBegan begins the text of the first, and is followed by the window's path.
	WindowBegan = "began: "
)

// anyKey stands for the last segment of an alert's path, which transitions do not record.
const anyKey = "/0000000000000000"

// AlertOf returns the alert that a transition belongs to. Exactly those who may see the alert may
// see the event. An event without fields, as used for counting, represents all alerts of the
// definition. If its device has moved, the event is judged by the present path. Do not call this
// during a walk.
func (x *Index) AlertOf(definition model.Path, e *model.KeptEvent) access.Entity {
	if x == nil {
		return access.EveryAlert(definition, model.Root)
	}
	var subject, anchor, text string
	var sites, named, sources []string
	isStray := false
	for _, f := range e.Fields {
		switch f.Name {
		case FieldSubject:
			subject = f.Value.Text()
		case FieldSites:
			sites = strings.Split(f.Value.Text(), ",")
		case FieldNamed:
			named = strings.Split(f.Value.Text(), ",")
		case FieldSources:
			sources = strings.Split(f.Value.Text(), ",")
		case FieldAnchor:
			anchor = f.Value.Text()
		case FieldStray:
			isStray = true
		case FieldText:
			text = f.Value.Text()
		}
	}
	x.mu.RLock()
	root := x.rootOf(definition, cmp.Or(x.entries[definition], &entry{owner: e.Origin}))
	x.mu.RUnlock()

	now := x.follow(root, below(root, subject), anchor) // it calls the tree, which must not wait for this lock's readers
	if subject == "" || now.isLost && root.IsRoot() {
		return access.EveryAlert(definition, root)
	}
	x.mu.RLock()
	defer x.mu.RUnlock()

	s := x.alert(root, definition, subject, sites, named)
	if target, names := targetIn(root, strings.TrimPrefix(e.Name, EventPrefix), text); names {
		s.Named = append(s.Named, target)
	}
	s.Path = now.translate(s.Path)
	if isStray {
		x.noteStray(s.Path)
	}
	for i, path := range s.Named {
		s.Named[i] = now.translate(path)
	}
	for _, path := range allBelow(root, sources) {
		s.Sources = append(s.Sources, now.translate(path))
	}
	if !root.Contains(s.Path) { // it was handed over, and is judged like an alert of its new node
		name, _ := root.Below(definition)
		s.Root = x.rootOf(s.Path, &now.owner)
		definition = below(s.Root, name.String())
	}
	return entityOf(definition, s)
}

// Anchor returns the FieldAnchor of a subject that is at or below a context.
func Anchor(c *tree.Context, subject model.Path) string {
	rest, _ := c.Path.Below(subject)
	return c.ID.String() + " " + rest.String()
}

// Follow returns the present path of a transition's subject, or its last one if its device was removed. root
// is where the alert's owner has its tree. Do not call this during a walk.
func (x *Index) Follow(root, subject model.Path, anchor string) (_ model.Path, removed bool) {
	now := x.follow(root, subject, anchor)
	return now.translate(subject), now.removed
}

// SubjectOf is Follow for the event that has raised an alert, or acknowledged it. The event's fields hold the
// owner's paths, while at is the path of its definition here. The prefix by which the definition's two paths
// differ is the owner's root.
func (x *Index) SubjectOf(at string, field func(name string) string) (_ model.Path, removed bool) {
	root := model.Root
	if prefix, found := strings.CutSuffix(at, field(FieldDefinition)); found {
		root = below(model.Root, prefix)
	}
	return x.Follow(root, below(root, field(FieldSubject)), field(FieldAnchor))
}

// journey says where the device of a transition was then, and where it is now.
type journey struct {
	from, to model.Path
	owner    entry
	removed  bool
	isLost   bool // the device is gone, and nothing tells where it was last
}

func (j *journey) translate(path model.Path) model.Path {
	if rest, inside := j.from.Below(path); inside && j.from != j.to {
		return below(j.to, rest.String())
	}
	return path
}

func (x *Index) follow(root, subject model.Path, anchor string) (j journey) {
	text, rest, _ := strings.Cut(anchor, " ")
	id, err := model.ParseContextID(text)
	if err != nil || x == nil || x.tree == nil {
		return j
	}
	j.from = below(model.Root, strings.TrimSuffix(subject.String(), strings.TrimSuffix(rest, "/")))
	j.to = j.from

	paths := x.tree.ByID(id)
	if len(paths) > 0 {
		if i := slices.IndexFunc(paths, root.Contains); i >= 0 && !slices.Contains(paths, j.from) {
			j.to = paths[i]
		}
		return j
	}
	place, known := x.LastPlace(id)
	if tombstone, removed := x.tree.Removed(id); !known && removed && !tombstone.Withdrawn && !root.IsRoot() {
		place, known = Place{Path: tombstone.Path, Removed: true}, true // an export can begin below the folder of devices
	}
	if !known {
		j.isLost, j.removed = true, root.IsRoot()
		return j
	}

	j.to, j.removed = place.Path, place.Removed
	heir, _ := x.tree.Lookup(j.to)
	j.owner = entry{owner: OwnerOf(&heir).Node, hops: len(heir.Route)}
	return j
}

// windowIn returns the window that the text of a transition names.
func windowIn(root model.Path, kind, text string) (window model.Path, names bool) {
	path, began := strings.CutPrefix(text, WindowBegan)
	if kind != KindMaintenance || !began {
		return model.Root, false
	}
	return below(root, path), true
}

// targetIn returns the target of a corrective action, unless that is relative to the alert's subject. The
// text is "VERB PATH:NAME ...".
func targetIn(root model.Path, kind, text string) (target model.Path, names bool) {
	if kind != KindAction {
		return model.Root, false
	}
	_, address, _ := strings.Cut(text, " ")
	path, _, _ := strings.Cut(strings.TrimLeft(address, `" `), ":")
	return below(root, path), strings.HasPrefix(path, "/")
}

// CoveredBesides returns the other paths covered by the window that a transition of an own alert
// names. The window is hidden if any of them is, so the transition stores them in FieldNamed, which
// outlasts the window.
func (x *Index) CoveredBesides(subject model.Path, kind, text string) (others []model.Path) {
	window, names := windowIn(model.Root, kind, text)
	covered := x.Of(window)
	if !names || covered == nil {
		return nil
	}
	for _, pattern := range covered.Patterns {
		if prefix := pattern.Prefix(); !prefix.Contains(subject) {
			others = append(others, prefix)
		}
	}
	return others
}

func entityOf(definition model.Path, s access.Subject) access.Entity {
	subject, _ := s.Root.Below(s.Path)
	return access.Entity{Path: below(below(definition, subject.String()), anyKey), Kind: access.KindOpenAlert, Subject: &s}
}
