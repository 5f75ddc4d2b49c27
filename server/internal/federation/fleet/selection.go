package fleet

import (
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// Selection chooses sites by their paths and tags.
type Selection struct {
	sites []model.Pattern
	tags  tags.Selector
	text  string // as it was given
}

// AllSites selects every site, including tenants' probes.
var AllSites = Selection{sites: []model.Pattern{model.Everything, model.MustPattern("/tenants/**")}}

// NewSelection takes patterns that are separated by commas, and a selector of tags.
func NewSelection(sites, siteTags string) (s Selection, err error) {
	s.text = sites + "\n" + siteTags
	if s.sites, err = controller.ParsePatterns(settingSites, sites); err != nil {
		return s, err
	}
	if len(s.sites) == 0 {
		return s, invalid.Setting(settingSites, "write patterns like /sites/* or /regions/*/sites/*", "no sites are named")
	}

	if s.tags, err = tags.ParseSelector(siteTags); err != nil {
		return s, invalid.Setting(settingTags, "", "%s", err.Error())
	}
	return s, nil
}

// Site is a node below this one that exports its /system.
type Site struct {
	tree.Hop
	Root    model.Path
	System  tree.Context
	DownNow int // devices and links at or below it
}

// Sites lists the selected sites that a principal may see, in path order.
func (f *Fleet) Sites(who access.Principal, s Selection) []Site {
	found := f.selected(who, s)
	entries := make([]*apiv1.Entry, len(found))
	for i, at := range found {
		entries[i] = &apiv1.Entry{Path: at.root.String()}
	}
	f.cfg.Status(who, entries)

	all := make([]Site, len(found))
	for i, at := range found {
		all[i] = Site{at.Hop, at.root, at.system, int(entries[i].GetDown())}
	}
	return all
}

// IsOffline reports whether the route to a site is down.
func (f *Fleet) IsOffline(s *Site) bool { return f.offlineSince(s.System.Path) != 0 }

// VersionOf returns the last known version of a site, if a principal may see it.
func (f *Fleet) VersionOf(who access.Principal, s *Site) string {
	return controller.Clip(f.variable(who, &s.System, "version").Value.Text(), 100)
}

// tenantsProbe matches the paths at which tenants' probes are mounted, on any tier.
var tenantsProbe = regexp.MustCompile(`/tenants/[^/]+/sites/`)

// selectsSite reports whether a pattern selects the site at root. A tenant's probe would get the
// assignment's settings and secrets, so a wildcard alone does not reach it.
func selectsSite(pattern model.Pattern, root model.Path) bool {
	return pattern.Matches(root) && (!tenantsProbe.MatchString(root.String()) || strings.Contains(pattern.String(), "/tenants/"))
}

func (f *Fleet) selected(who access.Principal, chosen Selection) []*site {
	d := f.cfg.Router.Decider()
	found := map[model.NodeID]*site{}
	var all []*site
	for _, pattern := range chosen.sites {
		f.cfg.Tree.Walk(pattern.Prefix(), pattern.MayMatchBelow, func(c *tree.Context) bool {
			isSite := isSystem(c) && !controller.Own(c)
			if isSite && selectsSite(pattern, c.Path.Parent()) && controller.Sees(d, who, c) {
				all = append(all, &site{Hop: c.Route[len(c.Route)-1], root: c.Path.Parent(), system: *c, hops: len(c.Route)})
			}
			return true
		})
	}
	slices.SortFunc(all, func(a, b *site) int { return a.root.Compare(b.root) })
	reader := tags.NewReader(f.cfg.Tree, d, who)
	for _, s := range all {
		if other := found[s.Node]; (other == nil || s.hops < other.hops) && chosen.tags.Matches(reader.ForAssignments(s.root)) {
			found[s.Node] = s
			s.byOwnTags = !chosen.tags.Matches(reader.GivenTo(s.root))
		}
	}
	return slices.DeleteFunc(all, func(s *site) bool { return found[s.Node] != s })
}
