package withdrawal

import (
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const maxExamples = 3

// consequences follows the list of losses in a warning.
const consequences = "The nodes above hide the history that they have copied of it, and only their administrators can read stored reports that contain it. " +
	"Both return when it is exported again."

// lostAlerts follows the name of a consumer.
const lostAlerts = " will no longer get the alerts of all the devices that it still sees, so it cannot notify anyone of them. " +
	"An export of chosen devices needs the setting related for that. One that hides names or kinds needs a second export with the preset alerts-only."

// Warnings says what the nodes above would lose if the links and exports were as in another view.
func (s *Service) Warnings(by access.Principal, after controller.View) (warnings []string) {
	for _, link := range providerLinks(s.cfg.Tree) {
		if link.SettingNamed(links.SettingPeer).Text() == "" {
			continue // nobody has joined
		}
		had := s.viewsOf(s.cfg.Tree, link.Path)
		has := s.viewsOf(after, link.Path)

		what := ""
		if lost := s.lossOf(had, has, &link, by); !lost.empty() {
			what = lost.String()
		} else if s.dropsPatterns(had, has) {
			what = "nothing that exists now, but possibly the past of removed devices"
		}
		if what != "" {
			warnings = append(warnings, fmt.Sprintf("%s and the nodes above it will lose %s.", peerOf(&link), what))
		}
		if len(has) > 0 && hasAllAlerts(had) && !hasAllAlerts(has) {
			warnings = append(warnings, peerOf(&link)+lostAlerts)
		}
	}
	if len(warnings) > 0 {
		warnings = append(warnings, consequences)
	}
	return warnings
}

// hasAllAlerts reports whether some view has the alerts of all its devices.
func hasAllAlerts(views []view) bool {
	return slices.ContainsFunc(views, func(v view) bool { return !v.LeavesOutAlerts(model.Root) })
}

// viewsOf compiles the exports of a link. One that is revoked or removed has none.
func (s *Service) viewsOf(in controller.View, path model.Path) (views []view) {
	link, exists := in.Lookup(path)
	if !exists || isRevoked(&link) {
		return nil
	}
	current, _ := s.currentGrants(in, &link) // an export that cannot be used shows nothing
	for _, g := range current {
		if v, err := g.compile(); err == nil {
			views = append(views, v)
		}
	}
	return views
}

// dropsPatterns reports whether a path pattern in one of this node's folders is no longer covered.
// A removed device may have been there.
func (s *Service) dropsPatterns(had, has []view) bool {
	for _, v := range had {
		for _, pattern := range v.patterns {
			isCovered := slices.ContainsFunc(has, func(other view) bool { return coversPattern(other.patterns, pattern) })
			if _, hasFolder := s.cfg.Tree.Lookup(pattern.Prefix().Parent()); hasFolder && !isCovered && !pattern.Prefix().Parent().IsRoot() {
				return true
			}
		}
	}
	return false
}

// loss lists the existing contexts and variables that a change of exports would withdraw.
type loss struct {
	contexts, variables int          // the variables are those of contexts that stay
	examples            []model.Path // the outermost of those contexts
	names               []string     // examples of those variables
}

func (l *loss) empty() bool { return l.contexts+l.variables == 0 }

func (l *loss) String() string {
	var parts []string
	if l.contexts > 0 {
		paths := make([]string, len(l.examples))
		for i, path := range l.examples {
			paths[i] = path.String()
		}
		parts = append(parts, countWithExamples(l.contexts, "context", paths))
	}
	if l.variables > 0 {
		parts = append(parts, countWithExamples(l.variables, "variable", l.names))
	}
	return strings.Join(parts, " and ")
}

// countWithExamples formats a count, like "3 contexts (such as /a, /b)".
func countWithExamples(count int, noun string, examples []string) string {
	if count == 1 {
		return fmt.Sprintf("1 %s (%s)", noun, examples[0])
	}
	return fmt.Sprintf("%d %ss (such as %s)", count, noun, strings.Join(examples, ", "))
}

// lossOf compares two lists of views of a link. It counts only what a principal may see.
func (s *Service) lossOf(had, has []view, link *tree.Context, by access.Principal) *loss {
	peer, _ := model.ParseNodeID(link.SettingNamed(links.SettingPeer).Text())
	decider := s.cfg.Decider()
	mayMatch := func(path model.Path) bool {
		return slices.ContainsFunc(had, func(v view) bool { return v.MayMatchBelow(path) })
	}

	// Rights are decided after the walk, because deciding can read the tree.
	var lost []access.Entity
	s.cfg.Tree.Walk(model.Root, mayMatch, func(c *tree.Context) bool {
		whole := Entry{Kind: c.Schema.Kind}
		cameFromPeer := slices.ContainsFunc(c.Route, func(hop tree.Hop) bool { return hop.Node == peer })
		if cameFromPeer || !anyCovers(had, c.Path, &whole) {
			return true
		}
		if !anyCovers(has, c.Path, &whole) {
			lost = append(lost, access.Entity{Path: c.Path, Kind: whole.Kind})
			return true
		}
		for i := range c.Schema.Variables {
			e := Entry{Kind: whole.Kind, Name: c.Schema.Variables[i].Name, Sort: model.EntryVariable}
			if !anyCovers(has, c.Path, &e) && anyCovers(had, c.Path, &e) {
				lost = append(lost, access.Entity{Path: c.Path, Kind: e.Kind, Name: e.Name, Sort: e.Sort})
			}
		}
		return true
	})

	// Devices make the best examples.
	rank := map[bool]int{false: 1}
	isDevice := func(e access.Entity) bool { return strings.Contains(e.Path.String(), "/devices/") }
	slices.SortStableFunc(lost, func(a, b access.Entity) int { return rank[isDevice(a)] - rank[isDevice(b)] })

	found := &loss{}
	for _, e := range lost {
		if decider.Decide(access.Question{Principal: by, Entity: e, Need: model.RightView}).Allowed {
			found.add(&e)
		}
	}
	return found
}

func (l *loss) add(e *access.Entity) {
	if e.Name != "" {
		l.variables++
		if len(l.names) < maxExamples && !slices.Contains(l.names, e.Name) {
			l.names = append(l.names, e.Name)
		}
		return
	}
	l.contexts++
	if len(l.examples) < maxExamples && !slices.ContainsFunc(l.examples, func(above model.Path) bool { return above.Contains(e.Path) }) {
		l.examples = append(l.examples, e.Path)
	}
}
