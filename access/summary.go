package access

import (
	"slices"

	"banyan/model"
)

// Declared returns the declaration of a kind in the selection's tree.
func (s *Selection) Declared(kind string) *model.Schema {
	if s.subjects == nil {
		return model.Undeclared("")
	}
	return s.subjects.Declared(kind)
}

// AnySummary returns an entity that stands for the summaries of a context; see model.Traits.
func AnySummary(subjects Subjects, path model.Path, kind string) Entity {
	e := Entity{Path: path, Kind: kind, Sort: model.EntryVariable, summaryOf: subjects.Declared(kind)}
	e.resolve(subjects)
	return e
}

func (e *Entity) isSummary() bool { return e.summaryOf != nil }

// kindNode is the kind of /system, whose summaries are the totals of its whole node.
const kindNode = "node"

// totalsOutOfScope reports whether a scope hides the totals of a node. It does so only by a rule that hides
// something: a token for /system alone gets what its user may know.
func (s *Scope) totalsOutOfScope(e *Entity) (rule int, hidden bool) {
	r := s.policy.rules.matchWhole(e.summarized()[0])
	return r.number, r.denies()
}

// resolveSummary records whether the entity is a summary.
func (e *Entity) resolveSummary(subjects Subjects) {
	if e.Sort != model.EntryVariable || e.Name == "" {
		return
	}
	if declared := subjects.Declared(e.Kind); declared.IsSummary(e.Name) && !subjects.LacksParts(e.Path) {
		e.summaryOf = declared
	}
}

// summarized returns what the summaries of the entity's context are about.
func (e *Entity) summarized() []model.Pattern {
	switch {
	case e.Kind == kindNode:
		return []model.Pattern{patternBelow(e.Path.Parent())}
	case e.Kind != KindAlert:
		return []model.Pattern{patternBelow(e.Path)}
	case e.Subject == nil: // it was removed, and may have watched anything
		return []model.Pattern{model.Everything}
	}
	return e.Subject.Patterns
}

// patternBelow matches everything below a path.
func patternBelow(path model.Path) model.Pattern {
	pattern, err := model.ParsePattern(textOf(path) + "/*/**")
	if err != nil { // the path is too deep for the pattern
		return model.Everything
	}
	return pattern
}

// EverythingBelow returns an entity that is visible only if no context below a path can be hidden by
// its path.
func EverythingBelow(path model.Path) Entity {
	return Entity{Kind: KindOpenAlert, Subject: &Subject{Kind: KindOpenAlert, Patterns: []model.Pattern{patternBelow(path)}, whole: true}}
}

// anyChild is a last path segment in Subject.Named that means everything below the parent. An older
// release treats it as an ordinary child, which only a rule with a wildcard matches.
const anyChild = "_all_below"

// NameAllBelow returns the entry of Subject.Named that stands for everything below a path.
func NameAllBelow(path model.Path) model.Path {
	child, err := path.Child(anyChild)
	if err != nil { // nothing can be below it
		return path
	}
	return child
}

// matchNamed returns the rule that decides for an entry of Subject.Named.
func (rules ruleList) matchNamed(path model.Path) *policyRule {
	if path.Base() == anyChild {
		return rules.matchWhole(patternBelow(path.Parent()))
	}
	return rules.match(textOf(path))
}

// matchWhole returns the first rule that covers the whole pattern or denies part of it.
func (rules ruleList) matchWhole(pattern model.Pattern) *policyRule {
	return rules.first(func(r *policyRule) bool {
		return covers(r.pattern, pattern) || r.denies() && overlaps(r.pattern, pattern)
	})
}

// onWhole gives view if nothing that the patterns match is hidden.
func (rules ruleList) onWhole(patterns []model.Pattern) verdict {
	v := verdict{right: model.RightView}
	for _, pattern := range patterns {
		r := rules.matchWhole(pattern)
		v.rule = r.number
		if r.right == model.RightNone {
			return verdict{rule: r.number}
		}
	}
	return v
}

// HidesSummaries reports whether the selection omits the summaries of a context that it selects, and
// that has some.
func (s *Selection) HidesSummaries(path model.Path, kind string) bool {
	e := AnySummary(s.subjects, path, kind)
	return s.hidesSummaries(&e)
}

func (s *Selection) hidesSummaries(e *Entity) bool {
	return slices.ContainsFunc(s.parts, func(p *part) bool {
		if e.Kind != KindAlert && p.mayOmitBelow(&e.summaryOf.Traits, e.kinds.Declared) {
			return true
		}
		return !p.whole && p.rules.onWhole(e.summarized()).right == model.RightNone
	})
}

// mayOmitBelow reports whether the export's kinds can leave out what the summaries of a kind are about.
func (p *part) mayOmitBelow(of *model.Traits, declared model.Declarations) bool {
	for omitted := range p.except {
		alwaysCounted := omitted == "folder" || model.IsPart(omitted)
		if alwaysCounted || of.Counts != nil && of.Counts(declared(omitted)) {
			return true
		}
	}
	return len(p.kinds) > 0
}

// Shows reports whether the selection includes an entity.
func (s *Selection) Shows(e Entity) bool {
	e.resolve(s.subjects)
	return s.rightOn(&e) != model.RightNone
}
