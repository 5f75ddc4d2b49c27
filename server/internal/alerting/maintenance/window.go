package maintenance

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// Window is a parsed maintenance window. It is immutable.
type Window struct {
	*schedule.Schedule
	Path model.Path
	// Origin is the window of which this one is a record, or else Path.
	Origin model.Path
	// Excused is when a record's time was excused afterwards, or zero if it was really in effect.
	Excused model.Time

	reach    string
	author   *runas.Author // nil if the node itself is the author
	patterns []model.Pattern
}

// Parse reads the window at a path from its settings.
func Parse(path model.Path, get func(string) model.Value) (w *Window, err error) {
	w = &Window{Path: path, Origin: Origin(path, get), Excused: get(settingExcused).Time(), reach: get(settingReach).Text()}
	if w.patterns, err = controller.ParsePatterns("paths", get("paths").Text()); err != nil {
		return nil, err
	}
	if principal := get(runas.SettingPrincipal).Text(); principal != "" {
		if w.author, err = runas.Parse(principal); err != nil {
			return nil, invalid.In(runas.SettingPrincipal, err)
		}
	}
	if len(w.patterns) == 0 {
		return nil, invalid.Setting("paths", "set it like paths=/devices/hall-a", "the window covers nothing")
	}
	w.Schedule, err = schedule.New(get)
	return w, err
}

// InEffect reports whether the window is open now. A record never is.
func (w *Window) InEffect(now model.Time) bool { return w.Origin == w.Path && w.Open(now) }

// Covers reports whether the window covers a context. As with alerts, it covers only what its
// author may operate.
func (w *Window) Covers(d *access.Decider, c *tree.Context) bool {
	return w.selects(c.Path) && w.authorMayOperate(d, access.Entity{Path: c.Path, Kind: c.Schema.Kind})
}

// Covered is Covers for the path that a context had during a stay.
func (w *Window) Covered(d *access.Decider, c *tree.Context, stay *references.Stay) bool {
	selected := slices.ContainsFunc(w.patterns, func(now model.Pattern) bool {
		_, matches := stay.Match(now, func(then model.Pattern) bool { return selects(then, stay.Path) })
		return matches
	})
	return selected && w.authorMayOperate(d, access.Entity{Path: c.Path, Kind: c.Schema.Kind})
}

// AuthorPresent reports whether the window still has an author. An author who no longer sees a part
// of what it covers keeps the rest.
func (w *Window) AuthorPresent(t controller.View, d *access.Decider) bool {
	return w.author == nil || w.author.Present(t, d, w.Path, Kind) || w.author.Present(t, d, w.Path, controller.KindFolder)
}

func (w *Window) authorMayOperate(d *access.Decider, e access.Entity) bool {
	return w.author == nil || d.Decide(access.Question{Principal: w.author.Principal, Entity: e, Need: model.RightOperate}).Allowed
}

func (w *Window) selects(path model.Path) bool {
	return slices.ContainsFunc(w.patterns, func(p model.Pattern) bool { return selects(p, path) })
}

// selects reports whether a pattern matches a path or one of its ancestors.
func selects(pattern model.Pattern, path model.Path) bool {
	for ; ; path = path.Parent() {
		if pattern.Matches(path) {
			return true
		}
		if path.IsRoot() {
			return false
		}
	}
}

// Find returns a window of this node that who may see, and that covers a path at a time.
func Find(t *tree.Tree, d *access.Decider, who access.Principal, path model.Path, at model.Time) (model.Path, bool) {
	for _, c := range controller.OwnWhere(t, func(c *tree.Context) bool { return c.Schema.Kind == Kind }) {
		w, err := Parse(c.Path, c.SettingNamed)
		if err != nil || !w.InEffect(at) {
			continue
		}
		if controller.Sees(d, who, &c) && !(&Set{w}).Covering(d, path, path, nil).IsRoot() {
			return c.Path, true
		}
	}
	return model.Root, false
}

// Set holds the windows that are in effect.
type Set []*Window

// HeldAt returns those of the windows and records that were really in effect at a past time, by path.
func (s *Set) HeldAt(t *tree.Tree, d *access.Decider, at model.Time) *Set {
	var held Set
	for _, w := range *s {
		if w.Excused == 0 && w.Held(at) && w.AuthorPresent(t, d) {
			held = append(held, w)
		}
	}
	slices.SortFunc(held, func(a, b *Window) int { return a.Path.Compare(b.Path) })
	return &held
}

// Covering returns the first window that covers an alert, or the root path. at is the alert's
// context. related lists the subtrees for which the alert is the root cause, and the device that is
// its own cause. A window silences only what its author could shelve.
func (s *Set) Covering(d *access.Decider, at, subject model.Path, related []model.Path) model.Path {
	for _, w := range *s {
		selected := w.selects(subject) || w.selects(at) || slices.ContainsFunc(related, w.selects)
		if selected && w.authorMayOperate(d, alertAt(at, subject, related)) {
			return w.Path
		}
	}
	return model.Root
}

// alertAt describes an alert, whose context may not exist yet.
func alertAt(at, subject model.Path, related []model.Path) access.Entity {
	s := &access.Subject{Kind: access.KindOpenAlert, Path: subject}
	if strings.Contains(at.String(), subjects.LinkDown+"/links/") {
		s.Sites = related
	}
	return access.Entity{Path: at, Kind: access.KindOpenAlert, Subject: s}
}
