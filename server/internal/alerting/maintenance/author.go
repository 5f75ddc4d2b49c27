package maintenance

import (
	"context"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// authorProblem says why a window that is not over cannot silence alerts, or is empty.
func (s *windows) authorProblem(c *tree.Context) string {
	until := c.SettingNamed("until").Time()
	if !c.SettingNamed(settingEnabled).Bool() || until != 0 && until <= model.TimeOf(s.cfg.Now()) {
		return ""
	}
	w, err := Parse(c.Path, c.SettingNamed)
	if err != nil {
		return "its settings cannot be read"
	}

	p := rightsProbe{window: w, decider: s.cfg.Decider(), definitions: s.cfg.Definitions(), alertPath: s.cfg.AlertPath}
	if !w.AuthorPresent(s.cfg.Tree, p.decider) {
		return runas.Gone
	}

	for _, pattern := range w.patterns {
		if !p.silencesAny(s.cfg.Tree, pattern) {
			return "its author may not operate the alerts of " + pattern.String()
		}
	}
	return ""
}

// rightsProbe tests whether a window's author could shelve hypothetical alerts.
type rightsProbe struct {
	window      *Window
	decider     *access.Decider
	definitions []model.Path // of this node
	alertPath   func(definition, subject model.Path, key string) model.Path
}

// silencesAny reports whether the author could shelve some alert at or below a pattern. It is not a
// problem if the author has lost access to only a part.
func (p rightsProbe) silencesAny(t *tree.Tree, pattern model.Pattern) bool {
	if p.silencesOwn(pattern.Prefix()) {
		return true
	}

	type subject struct {
		path                model.Path
		mounted, definition bool
	}
	var covered []subject
	w := Window{patterns: []model.Pattern{pattern}}
	descend := func(at model.Path) bool { return w.selects(at) || pattern.MayMatchBelow(at) }
	t.Walk(pattern.Prefix(), descend, func(c *tree.Context) bool {
		isDefinition := c.Schema.Kind == access.KindAlert
		hasAlerts := isDefinition || subjects.IsDevice(c.Schema)
		if pattern.Matches(c.Path) || hasAlerts && w.selects(c.Path) {
			covered = append(covered, subject{c.Path, !controller.Own(c), isDefinition})
		}
		return true
	})

	return len(covered) == 0 || slices.ContainsFunc(covered, func(s subject) bool {
		switch {
		case s.definition:
			return p.silences(s.path, controller.DevicesPath, s.path)
		case s.mounted && p.silencesMounted(s.path):
			return true
		}
		return p.silencesOwn(s.path)
	})
}

// silencesOwn reports whether the author could shelve any alert that this node could raise about a
// subject.
func (p rightsProbe) silencesOwn(subject model.Path) bool {
	return slices.ContainsFunc(p.definitions, func(definition model.Path) bool { return p.silences(definition, subject, subject) })
}

// silencesMounted does the same for a device-down alert of the subject's owner. It tries each
// ancestor as the owner's root.
func (p rightsProbe) silencesMounted(subject model.Path) bool {
	for root := subject; !root.IsRoot(); root = root.Parent() {
		definition, err := root.Join(deviceDownPath)
		if atOwner, _ := root.Below(subject); err == nil && p.silences(definition, atOwner, subject) {
			return true
		}
	}
	return false
}

var deviceDownPath = model.MustPath("/alerts/device-down")

func (p rightsProbe) silences(definition, atOwner, subject model.Path) bool {
	return p.window.authorMayOperate(p.decider, alertAt(p.alertPath(definition, atOwner, ""), subject, nil))
}

// findings names the windows that have a problem, for `banyan doctor`.
func (s *windows) findings(_ context.Context, by access.Principal) (found []doctor.Finding) {
	s.authors.Each(func(c *tree.Context, problem string) {
		if problem != "" && controller.Sees(s.cfg.Decider(), by, c) {
			found = append(found, doctor.Found("authors", doctor.Warning, "save it again to become its author, or remove it", "%s does not work: %s", c.Path, problem))
		}
	})
	slices.SortFunc(found, func(a, b doctor.Finding) int { return strings.Compare(a.Detail, b.Detail) })
	return found
}
