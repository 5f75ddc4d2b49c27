package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// Kinds of contexts that are about other contexts, besides KindAlert and KindOpenAlert.
const (
	KindMaintenance = "maintenance"
	KindChecks      = "checks"
	KindOverride    = "check-override"
)

// KindRule is the kind of a correlation rule. Its findings have a subject, but it has none itself.
const KindRule = "rule"

// HasSubject reports whether contexts of a kind are about other contexts.
func HasSubject(kind string) bool {
	switch kind {
	case KindAlert, KindOpenAlert, KindMaintenance, KindChecks, KindOverride, KindIncidents, KindIncident, KindIncidentEntry:
		return true
	}
	return false
}

// Subject says what a context or an event is about. Its paths are in this node's tree. It is
// immutable.
type Subject struct {
	Kind string     // of the context; KindOpenAlert for a transition too
	Root model.Path // where the owner's tree is
	// Path is the context that an alert is about, or the folder of devices whose checks these are.
	Path model.Path
	// Sites are the mount points that the alert link-down reports as unreachable.
	Sites []model.Path
	// Patterns are what a window covers, an override applies to or a definition watches. An alert
	// about a definition has those of that definition.
	Patterns []model.Pattern
	// Named are further contexts whose paths appear in a finding or in the message of an alert, and
	// those from which an alert's value is computed. See also NameAllBelow.
	Named []model.Path
	// Divisible marks an alert that holds for each of Named by itself. It is hidden only if all of
	// them are, and its texts must be masked if any is.
	Divisible bool
	// Sources are further contexts whose values or labels a text shows. Unlike with Named, a right on
	// the alert's own path does not stand in for a right on them. See also NameAllBelow.
	Sources []model.Path
	// Quotes are the alerts and commands that an incident or a timeline entry repeats. The incident
	// is hidden if any of them is. Its Path and Sites are those of the alert, if any, whose related
	// rights extend to it. A transition quotes its own alert, at the path to which its subject has
	// since moved.
	Quotes []Entity
	// FromDesk marks a comment that came back from a service desk. It may be internal there, so only
	// users who may work on the incident see it.
	FromDesk bool
	// Unreadable means that the quotes are unknown, so the entity is hidden from everyone.
	Unreadable bool

	creating bool // a window or override that is being created; its controller checks again
	every    bool // stands for all alerts of a definition, or all findings of a rule
	whole    bool // stands for all that Patterns match
}

// Subjects knows the subjects and the kinds of a tree's contexts. It is called during walks, so it
// must not call the tree.
type Subjects interface {
	// Of returns the subject of the context at path, or nil if there is none.
	Of(path model.Path) *Subject
	// Declared is a model.Declarations.
	Declared(kind string) *model.Schema
	// LacksParts reports whether there is a device at path that has no summaries, unlike others of its kind.
	LacksParts(path model.Path) bool
}

// resolve sets the subject that the entity has in a tree, and whether it is a summary.
func (e *Entity) resolve(subjects Subjects) {
	if subjects == nil {
		return
	}
	e.kinds = subjects
	e.resolveSummary(subjects)
	if e.Subject != nil || e.Kind != "" && !HasSubject(e.Kind) {
		return
	}
	if s := subjects.Of(e.Path); s != nil && (e.Kind == "" || e.Kind == s.Kind) { // a batch may replace it with another kind
		e.Subject = s
	}
	if e.Subject != nil || e.Kind != KindMaintenance && e.Kind != KindOverride {
		return
	}
	if folder := e.Path.Parent(); relatedFolders[folder.Base()] == e.Kind {
		e.Subject = &Subject{Kind: e.Kind, Root: folder.Parent(), creating: true}
	}
}

// relatedFolders maps the folders that hold contexts about a node's devices to the kind in each.
var relatedFolders = map[string]string{
	"alerts": KindAlert, "maintenance": KindMaintenance, "checks": KindOverride, "device-checks": KindOverride,
	"incidents": KindIncident, "incident-log": KindIncident,
}

// rightFromSubject returns the right on an entity that follows from a right on its subject.
func (e *Entity) rightFromSubject(right model.Right) model.Right {
	switch kind := e.Subject.Kind; {
	case kind == KindOpenAlert, kind == KindIncidents, OfIncident(kind):
		return min(right, model.RightOperate)
	case kind == KindMaintenance && right >= model.RightOperate:
		return model.RightConfigure // a window is no more powerful than shelving an alert
	case kind == KindChecks && e.Sort != model.EntryFunction:
		return min(right, model.RightView) // its functions check each device, but its settings affect all
	}
	return min(right, model.RightConfigure)
}

// reachesRelated reports whether path is in a folder that may hold something about what the pattern
// matches.
func (m *matcher) reachesRelated(path model.Path) bool {
	for ; !path.IsRoot(); path = path.Parent() {
		if relatedFolders[path.Base()] != "" && m.pattern.MayMatchBelow(path.Parent()) {
			return true
		}
	}
	return false
}

// touches reports whether the pattern matches anything at or below what another one matches.
func (m *matcher) touches(other model.Pattern) bool {
	return m.matches(patternText(other)) || compare(segmentsOf(m.pattern), append(segmentsOf(other), "**"), true)
}

// includes reports whether the pattern matches everything that another one matches.
func (m *matcher) includes(other model.Pattern) bool {
	text := patternText(other)
	return m.matches(text) && (!strings.Contains(text, "**") || covers(m.pattern, other))
}

// includesBelow reports whether the pattern matches everything below a path.
func (m *matcher) includesBelow(path model.Path) bool {
	return compare(segmentsOf(m.pattern), append(segmentsOfPath(path), "*", "**"), false)
}

func patternText(p model.Pattern) string { return strings.TrimSuffix(p.String(), "/") }

func segmentsOfPath(path model.Path) []string { return strings.Split(textOf(path), "/")[1:] }

// forAll reports whether holds is true for every element.
func forAll[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(v T) bool { return !holds(v) })
}
