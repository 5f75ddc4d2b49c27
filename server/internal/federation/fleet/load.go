package fleet

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"
)

// loaded is an assignment as of one state of its context, its profiles and the rights.
type loaded struct {
	*assignment
	err     error
	changes []uint64
	decider *access.Decider
}

// load returns the same assignment as before if nothing has changed, so that its plans stay valid.
func (r *reconciler) load(ctx context.Context, c *tree.Context) loaded {
	now := loaded{changes: []uint64{c.Change}, decider: r.cfg.Router.Decider()}
	for _, name := range controller.SplitList(c.SettingNamed(settingProfiles).Text()) {
		path, _ := storedprofiles.Folder.Child(name)
		profile, _ := r.cfg.Tree.Lookup(path)
		now.changes = append(now.changes, profile.Change)
	}
	if before := r.loaded[c.ID]; before.decider == now.decider && slices.Equal(before.changes, now.changes) {
		return before
	}
	secrets, err := r.cfg.Store.Secret(ctx, c.ID, settingSecrets)
	if err != nil {
		return loaded{err: err}
	}
	if now.assignment, now.err = newAssignment(r.cfg.Tree, now.decider, c.Path, c.SettingNamed, secrets.Text()); now.err != nil {
		return now
	}
	if now.id = c.ID; !now.author.Present(r.cfg.Tree, now.decider, c.Path, kindAssignment) {
		now.err = errors.New("its author no longer has access; assign it again to take it over")
	}
	return now
}

// tenantsProbe matches the paths at which tenants' probes are mounted, on any tier.
var tenantsProbe = regexp.MustCompile(`/tenants/[^/]+/sites/`)

// selectsSite reports whether a pattern selects the site at root. A tenant's probe would get the
// assignment's settings and secrets, so a wildcard alone does not reach it.
func selectsSite(pattern model.Pattern, root model.Path) bool {
	return pattern.Matches(root) && (!tenantsProbe.MatchString(root.String()) || strings.Contains(pattern.String(), "/tenants/"))
}

// sitesOf lists the sites that an assignment matches.
func (f *Fleet) sitesOf(a *assignment) []*site {
	d, found := f.cfg.Router.Decider(), map[model.NodeID]*site{}
	var all []*site
	for _, pattern := range a.sites {
		f.cfg.Tree.Walk(pattern.Prefix(), pattern.MayMatchBelow, func(c *tree.Context) bool {
			isSite := isSystem(c) && !controller.Own(c)
			if isSite && selectsSite(pattern, c.Path.Parent()) && controller.Sees(d, a.author.Principal, c) {
				all = append(all, &site{Hop: c.Route[len(c.Route)-1], root: c.Path.Parent(), system: *c, hops: len(c.Route)})
			}
			return true
		})
	}
	slices.SortFunc(all, func(a, b *site) int { return a.root.Compare(b.root) })
	reader := tags.NewReader(f.cfg.Tree, d, a.author.Principal)
	for _, s := range all {
		if other := found[s.Node]; (other == nil || s.hops < other.hops) && a.tags.Matches(reader.ForAssignments(s.root)) {
			found[s.Node] = s
		}
	}
	return slices.DeleteFunc(all, func(s *site) bool { return found[s.Node] != s })
}
