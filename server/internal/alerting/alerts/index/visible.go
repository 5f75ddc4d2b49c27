package index

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// Visible reports whether somebody may see an alert, whose context may be gone.
func Visible(d *access.Decider, who access.Principal, a *Alert) bool {
	return d.Decide(access.Question{Principal: who, Entity: a.Entity(), Need: model.RightView}).Allowed
}

// Listed is Visible, but leaves out device-cut-off where it adds nothing to the root cause.
func Listed(d *access.Decider, who access.Principal, a *Alert) bool {
	isRedundant := a.IsCutOff() && a.Suppressed != SuppressedShelved && a.SuppressedFor(d, who)
	return !isRedundant && Visible(d, who, a)
}

// IsCutOff reports whether the alert is of the built-in definition device-cut-off.
func (a *Alert) IsCutOff() bool { return a.Definition.Base() == builtin.DeviceCutOff }

// Entity describes the alert for the authorizer.
func (a *Alert) Entity() access.Entity {
	subject := &access.Subject{Kind: access.KindOpenAlert, Root: a.Root, Path: a.Path, Named: a.Named, Divisible: a.Divisible, Patterns: a.unwatched}
	if a.isLinkDown() {
		subject.Sites = a.Covers
	}
	return access.Entity{Path: a.Context, Kind: access.KindOpenAlert, Subject: subject}
}

// For returns a visible alert as somebody may read it: without what it shows of hidden sources
// and parts.
func (a *Alert) For(d *access.Decider, who access.Principal) *Alert {
	if a.Divisible {
		return a.withParts(subjects.SightOf(nil, d, who).VisibleParts(a.Entity(), a.Named))
	}
	if len(a.Sources) == 0 || subjects.SightOf(nil, d, who).SeesSources(a.Entity(), a.Sources) {
		return a
	}
	return a.Masked()
}

// withParts returns a divisible alert for a reader who sees some of its parts.
func (a *Alert) withParts(visible []model.Path) *Alert {
	if len(visible) == len(a.Named) {
		return a
	}
	shown := *a
	shown.masked = true
	shown.Message = subjects.PartsMessage(a.Label, a.Path, visible)
	return &shown
}

// MayBeMasked reports whether For can change the alert.
func (a *Alert) MayBeMasked() bool { return len(a.Sources) > 0 || a.Divisible }

// Masked returns a copy of the alert without what it shows of its sources.
func (a *Alert) Masked() *Alert {
	shown := *a
	shown.masked = true
	shown.Message = subjects.MaskedMessage(a.Definition, a.Label, a.Path)
	shown.Value, shown.Current, shown.Limit = "", "", ""
	if a.record == nil { // it was rebuilt from a masked copy
		return &shown
	}
	shown.Labels = subjects.PlainLabels(a.Labels, a.record.PlainLabels)
	if len(a.record.Annotations) > 0 {
		shown.Description, shown.Runbook = "", ""
	}
	return &shown
}

// SuppressedFor reports whether an alert counts as suppressed for a user. A root cause suppresses it
// only if the user sees that cause, and it is at least as severe.
func (a *Alert) SuppressedFor(d *access.Decider, who access.Principal) bool {
	c := a.cause
	if c == nil {
		return a.Suppressed != ""
	}
	return c.Severity >= a.Severity && Visible(d, who, &Alert{Path: c.Path, Definition: c.Definition, Context: c.context, Covers: c.Covers, Root: c.root})
}

// AffectedFor returns how many devices are behind a root cause, without those that are hidden from a user.
func (a *Alert) AffectedFor(t *tree.Tree, d *access.Decider, who access.Principal) int {
	if a.Affected == 0 {
		return 0
	}
	return subjects.SightOf(t, d, who).Affected(a.Definition, a.Entity().Subject, a.Affected)
}

var linkDownPath = model.MustPath(subjects.LinkDown)

// Quote returns what decides who may see a copy of the alert.
func (a *Alert) Quote() subjects.Quote {
	q := subjects.Quote{Path: a.Context, Kind: access.KindOpenAlert, Subject: a.Path, Named: a.Named, Sources: a.Sources, Stray: a.stray}
	if a.isLinkDown() {
		q.Sites = a.Covers
	}
	return q
}

// isLinkDown reports whether the alert is of the built-in definition link-down.
func (a *Alert) isLinkDown() bool {
	if len(a.Covers) == 0 {
		return false
	}
	definition, err := a.Root.Join(linkDownPath)
	return err == nil && definition == a.Definition
}

// CutsOff reports whether the alert says that a site is unreachable which is at, above or below a path.
func (a *Alert) CutsOff(path model.Path) bool {
	isProbeDown := slices.Contains(a.Covers, isolation.PointOf(a.Path)) && a.Path.Parent().Base() == isolation.FolderProbes
	overlaps := func(point model.Path) bool { return point.Contains(path) || path.Contains(point) }
	return (a.isLinkDown() || isProbeDown) && slices.ContainsFunc(a.Covers, overlaps)
}
