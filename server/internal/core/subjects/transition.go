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
	FieldSubject = "subject"
	FieldSites   = "sites" // of link-down: the mount points, separated by commas
	FieldNamed   = "named" // further contexts in its message, separated by commas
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
// definition. If the subject has moved, the event is hidden when either path is. Do not call this
// during a walk.
func (x *Index) AlertOf(definition model.Path, e *model.KeptEvent) access.Entity {
	if x == nil {
		return access.EveryAlert(definition, model.Root)
	}
	var subject, anchor, text string
	var sites, named []string
	for _, f := range e.Fields {
		switch f.Name {
		case FieldSubject:
			subject = f.Value.Text()
		case FieldSites:
			sites = strings.Split(f.Value.Text(), ",")
		case FieldNamed:
			named = strings.Split(f.Value.Text(), ",")
		case FieldAnchor:
			anchor = f.Value.Text()
		case FieldText:
			text = f.Value.Text()
		}
	}
	places := x.placesOf(anchor) // it calls the tree, which must not wait for this lock's readers

	x.mu.RLock()
	defer x.mu.RUnlock()
	root := x.rootOf(definition, cmp.Or(x.entries[definition], &entry{owner: e.Origin}))
	if subject == "" {
		return access.EveryAlert(definition, root)
	}

	s := x.alert(root, definition, subject, sites, named)
	if target, names := targetIn(root, strings.TrimPrefix(e.Name, EventPrefix), text); names {
		s.Named = append(s.Named, target)
	}
	if i := slices.IndexFunc(places, root.Contains); i >= 0 && !slices.Contains(places, s.Path) {
		moved := s
		moved.Path = places[i]
		s.Quotes = []access.Entity{entityOf(definition, moved)}
	}
	return entityOf(definition, s)
}

// Anchor returns the FieldAnchor of a subject that is at or below a context.
func Anchor(c *tree.Context, subject model.Path) string {
	rest, _ := c.Path.Below(subject)
	return c.ID.String() + " " + rest.String()
}

// placesOf returns where the subject with an anchor is now, or was when it was removed.
func (x *Index) placesOf(anchor string) (places []model.Path) {
	text, rest, _ := strings.Cut(anchor, " ")
	if text == "" || x.tree == nil {
		return nil
	}
	id, err := model.ParseContextID(text)
	if err != nil {
		return nil
	}

	if places = x.tree.ByID(id); len(places) == 0 {
		if tombstone, removed := x.tree.Removed(id); removed && !tombstone.Withdrawn {
			places = []model.Path{tombstone.Path}
		}
	}
	for i := range places {
		places[i] = below(places[i], rest)
	}
	return places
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
