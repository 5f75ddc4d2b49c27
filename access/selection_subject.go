package access

import (
	"slices"

	"banyan/model"
)

// In returns the selection bound to the subjects of a tree.
func (s *Selection) In(subjects Subjects) *Selection {
	bound := *s
	bound.subjects = subjects
	return &bound
}

// Varies reports whether a context of this kind can become hidden when its settings change.
func (s *Selection) Varies(kind string) bool {
	if s.subjects != nil && OfIncident(kind) { // a quote can be hidden by its kind or name too
		return !s.showsAll(model.Everything)
	}
	mayHide := func(p *part) bool { return !p.whole || namesDevices(kind) && p.exceptsDevices(s.subjects) }
	return s.subjects != nil && HasSubject(kind) && slices.ContainsFunc(s.parts, mayHide)
}

// SelectsEntity is Selects for a context whose subject is known, or for a transition.
func (s *Selection) SelectsEntity(e *Entity) bool { return s.omits(e) == "" }

// rightOn returns the right that the part's patterns give on an entity.
func (p *part) rightOn(e *Entity) model.Right {
	if e.Subject == nil || e.Subject.Kind == KindAlert {
		return p.rules.match(textOf(e.Path)).right
	}
	// An export's patterns have no order, so none of them may end the search for the subject.
	return p.rules.decide(e, p.rules, verdict{right: p.rules.match(textOf(e.Path)).right}).right
}

// Outlines reports whether a context is an alert definition that is not selected, although some of
// its alerts may be. The consumer then gets only its name, which it needs because the transitions
// of those alerts are events of the definition.
func (s *Selection) Outlines(path model.Path, kind string) bool {
	if kind != KindAlert || s.subjects == nil || s.Selects(path, kind) {
		return false
	}
	watched := s.subjects.Of(path)
	return watched != nil && forAll(s.parts, func(p *part) bool {
		return p.omitsKind(path, KindOpenAlert) == "" && p.maySelectAlerts(path, watched)
	})
}

// maySelectAlerts reports whether the part may select any alert of a definition.
func (p *part) maySelectAlerts(definition model.Path, watched *Subject) bool {
	for _, pattern := range watched.Patterns {
		subject := segmentsOf(pattern)
		alerts := slices.Concat(segmentsOfPath(definition), subject[min(watched.Root.Depth(), len(subject)):], []string{"*"})
		for i := range p.rules {
			if r := &p.rules[i]; r.showsAlerts() && overlaps(r.pattern, pattern) || compare(segmentsOf(r.pattern), alerts, true) {
				return true
			}
		}
	}
	return false
}

// LeavesOutAlerts reports whether the selection may have devices without all their alerts. root is
// where a node or tenant has its folders of devices and alerts. A selection without devices may be
// mounted beside one that has them, so it needs the alerts of all.
func (s *Selection) LeavesOutAlerts(root model.Path) bool {
	folder, err := root.Join(model.MustPath("/devices"))
	return err != nil || !forAll(s.parts, func(p *part) bool { return p.hasAlertsOf(folder) })
}

// hasAlertsOf reports whether the part includes all alerts of the devices that it has in a folder.
func (p *part) hasAlertsOf(folder model.Path) bool {
	var devices []model.Pattern
	for i := range p.rules {
		devices = append(devices, relativeTo(p.rules[i].pattern, folder)...)
	}
	switch {
	case p.omitsKind(folder, KindOpenAlert) != "":
		return false
	case len(devices) == 0:
		devices = []model.Pattern{model.Everything}
	case p.source.Related, p.source.ViewAlerts:
		return true
	}

	alerts := append(segmentsOfPath(folder.Parent()), "alerts", "*", folder.Base())
	return forAll(devices, func(device model.Pattern) bool {
		all := slices.Concat(alerts, segmentsOf(device), []string{"*"})
		return slices.ContainsFunc(p.rules, func(r policyRule) bool { return compare(segmentsOf(r.pattern), all, false) })
	})
}
