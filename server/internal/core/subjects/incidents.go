package subjects

import (
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// SettingAbout is the setting of an incident, and of each entry, that holds its About as JSON.
const SettingAbout = "about"

// maxAboutBytes bounds what is decoded while the tree is locked.
const maxAboutBytes = 64 << 10

// About says what an incident or an entry repeats of other contexts. It is stored and sent to other
// nodes. Its paths are in the owner's tree.
type About struct {
	Quotes []Quote `json:"quotes,omitempty"`
	// Follows means that a user with related rights on the subject of the first quote also has them
	// on the incident or entry.
	Follows bool `json:"follows,omitempty"`
	// InTenant means that the incident is in a tenant's folder, and not in that of its node.
	InTenant bool `json:"in_tenant,omitempty"`
}

// Quote is an alert, or the target of a command.
type Quote struct {
	Path model.Path      `json:"path"`
	Kind string          `json:"kind"`
	Name string          `json:"name,omitempty"`
	Sort model.EntrySort `json:"sort,omitempty"`

	// Of an alert, as in access.Subject.
	Subject model.Path   `json:"subject,omitzero"`
	Sites   []model.Path `json:"sites,omitempty"`
	Named   []model.Path `json:"named,omitempty"`
	Sources []model.Path `json:"sources,omitempty"`
	Stray   bool         `json:"stray,omitempty"` // see FieldStray
}

// With returns a copy that also has these quotes.
func (a About) With(quotes ...Quote) About {
	a.Quotes = slices.Concat(a.Quotes, quotes)
	return a
}

// Mapped returns a copy with other paths.
func (q Quote) Mapped(to func(model.Path) model.Path) Quote {
	q.Path = to(q.Path)
	q.Sites, q.Named, q.Sources = slices.Clone(q.Sites), slices.Clone(q.Named), slices.Clone(q.Sources)
	if q.Kind == access.KindOpenAlert {
		q.Subject = to(q.Subject)
	}
	for _, paths := range [][]model.Path{q.Sites, q.Named, q.Sources} {
		for i := range paths {
			paths[i] = to(paths[i])
		}
	}
	return q
}

// OfTransition returns the quote for one transition of this alert. If the transition's text names a
// context, such as the target of a corrective action, the quote names that context too.
func (q Quote) OfTransition(kind, text string) Quote {
	// The path of an alert is ROOT/alerts/..., and its action has the paths of that node.
	prefix, _, _ := strings.Cut(q.Path.String(), "/alerts/")
	if target, found := targetIn(below(model.Root, prefix), kind, text); found {
		q.Named = append(slices.Clip(q.Named), target)
	}
	return q
}

// Entity returns what is quoted, in a tree that has the owner's at root.
func (q Quote) Entity(root model.Path) access.Entity {
	q = q.Mapped(func(path model.Path) model.Path { return below(root, path.String()) })
	e := access.Entity{Path: q.Path, Kind: q.Kind, Name: q.Name, Sort: q.Sort}
	if q.Kind == access.KindOpenAlert {
		e.Subject = &access.Subject{Kind: q.Kind, Root: root, Path: q.Subject, Sites: q.Sites, Named: q.Named, Sources: q.Sources}
	}
	return e
}

// Subject returns the subject of a context of this kind, in a tree that has the owner's at root.
func (a About) Subject(kind string, root model.Path) *access.Subject {
	s := &access.Subject{Kind: kind, Root: root}
	for i, q := range a.Quotes {
		quoted := q.Entity(root)
		s.Quotes = append(s.Quotes, quoted)
		if i == 0 && a.Follows && quoted.Subject != nil {
			s.Path, s.Sites = quoted.Subject.Path, quoted.Subject.Sites
		}
	}
	return s
}

// Anticipate makes the alerts, incidents and entries about something that moves also depend on its new
// path, until they next change. Call it before access rules follow a move, since their owner rewrites
// their paths only afterwards. cancel takes it back.
func (x *Index) Anticipate(to func(model.Path) (model.Path, bool)) (cancel func()) {
	if x == nil {
		return func() {}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	replaced := map[model.Path][2]*entry{}
	for path, old := range x.entries {
		if quotes, named := movedQuotes(old.Quotes, to), movedSubjects(&old.Subject, to); len(quotes)+len(named) > 0 {
			e := *old
			e.Quotes, e.Named = slices.Concat(old.Quotes, quotes), slices.Concat(old.Named, named)
			x.entries[path], replaced[path] = &e, [2]*entry{old, &e}
		}
	}

	return func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		for path, pair := range replaced {
			if x.entries[path] == pair[1] {
				x.entries[path] = pair[0]
			}
		}
	}
}

// movedSubjects returns the new paths of what an open alert is about or names.
func movedSubjects(s *access.Subject, to func(model.Path) (model.Path, bool)) (moved []model.Path) {
	if s.Kind != access.KindOpenAlert {
		return nil
	}
	for _, path := range slices.Concat([]model.Path{s.Path}, s.Named) {
		if now, moves := to(path); moves {
			moved = append(moved, now)
		}
	}
	return moved
}

// movedQuotes returns copies, with the new paths, of the quotes that name something that moves.
func movedQuotes(quotes []access.Entity, to func(model.Path) (model.Path, bool)) (moved []access.Entity) {
	for _, q := range quotes {
		changed := false
		follow := func(path *model.Path) {
			if now, moves := to(*path); moves {
				*path, changed = now, true
			}
		}
		follow(&q.Path)
		if q.Subject != nil {
			s := *q.Subject
			s.Sites, s.Named, s.Sources = slices.Clone(s.Sites), slices.Clone(s.Named), slices.Clone(s.Sources)
			follow(&s.Root)
			follow(&s.Path)
			for _, paths := range [][]model.Path{s.Sites, s.Named, s.Sources} {
				for i := range paths {
					follow(&paths[i])
				}
			}
			q.Subject = &s
		}
		if changed {
			moved = append(moved, q)
		}
	}
	return moved
}

// readIncident derives the subject of ROOT/incidents, ROOT/incidents/ID or ROOT/incidents/ID/ENTRY,
// or of the same below ROOT/tenants/NAME.
func (x *Index) readIncident(c *tree.Context) access.Subject {
	kind, root := c.Schema.Kind, c.Path.Parent()
	switch kind {
	case access.KindIncident:
		root = root.Parent()
	case access.KindIncidentEntry:
		root = root.Parent().Parent()
	}

	var about About
	text := c.SettingNamed(SettingAbout).Text()
	readable := len(text) <= maxAboutBytes && json.Unmarshal([]byte(text), &about) == nil
	if about.InTenant {
		root = root.Parent().Parent()
	}
	if reach := x.reachOf(c); !reach.Contains(root) {
		root = reach
	}
	if kind == access.KindIncidents {
		return access.Subject{Kind: kind, Root: root, Path: root}
	}
	if !readable {
		return access.Subject{Kind: kind, Root: root, Unreadable: true}
	}
	for _, q := range about.Quotes {
		if q.Stray {
			x.noteStray(below(root, q.Subject.String()))
		}
	}
	s := about.Subject(kind, root)
	record := c.SettingNamed(settingRecord).Text() // quotation marks in its texts are escaped
	s.FromDesk = kind == access.KindIncidentEntry && strings.Contains(record, `"kind":"note"`) && strings.Contains(record, `,"source":"`)
	return *s
}
