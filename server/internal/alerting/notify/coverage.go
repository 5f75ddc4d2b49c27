package notify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// mayBeBelow reports whether the patterns can select a path or something below it.
func mayBeBelow(patterns []model.Pattern, path model.Path) bool {
	return selects(patterns, path) || slices.ContainsFunc(patterns, func(p model.Pattern) bool { return p.MayMatchBelow(path) })
}

// exists reports whether there is a context at or below a path that the patterns select and for
// which wanted is true.
func (s *Service) exists(below model.Path, patterns []model.Pattern, wanted func(*tree.Context) bool) (found bool) {
	starts := []model.Path{below}
	if len(patterns) > 0 {
		starts = nil
	}
	for _, p := range patterns {
		if prefix := p.Prefix(); below.Contains(prefix) {
			starts = append(starts, prefix)
		} else if prefix.Contains(below) && !slices.Contains(starts, below) {
			starts = append(starts, below)
		}
	}
	for i := 0; i < len(starts) && !found; i++ {
		s.cfg.Tree.Walk(starts[i], func(at model.Path) bool { return mayBeBelow(patterns, at) }, func(c *tree.Context) bool {
			found = selects(patterns, c.Path) && wanted(c)
			return !found
		})
	}
	return found
}

// hasSubject reports whether a route's paths and tags select a context that is wanted.
func (s *Service) hasSubject(r *route, below model.Path, wanted func(*tree.Context) bool) bool {
	if r.tags.IsZero() {
		return s.exists(below, r.paths, wanted)
	}
	var paths []model.Path // tags are read after the walk, which holds the tree's lock
	s.exists(below, r.paths, func(c *tree.Context) bool {
		if wanted(c) {
			paths = append(paths, c.Path)
		}
		return false
	})
	reader := tags.NewNodeReader(s.cfg.Tree)
	return slices.ContainsFunc(paths, func(path model.Path) bool { return r.tags.Matches(reader.At(path)) })
}

// reaches reports whether a route selects anything in the subtrees that a root cause covers. Such a
// route reports the cause, although the cause is about a link or a device that it does not select.
func (s *Service) reaches(r *route, covers []model.Path) bool {
	return slices.ContainsFunc(covers, func(cover model.Path) bool {
		named := selects(r.paths, cover) || slices.ContainsFunc(r.paths, func(p model.Pattern) bool { return cover.Contains(p.Prefix()) })
		return named && r.tags.Matches(tags.NewNodeReader(s.cfg.Tree).At(cover)) || s.hasSubject(r, cover, func(*tree.Context) bool { return true })
	})
}

// withDependents returns what a root cause covers, and the devices that have it as an ancestor
// through their setting parent.
func (s *Service) withDependents(a *alerts.Alert) []model.Path {
	if a.Affected == 0 || !slices.Contains(a.Covers, a.Path) {
		return a.Covers
	}
	children := map[model.Path][]model.Path{}
	s.cfg.Tree.Walk(a.Root, nil, func(c *tree.Context) bool {
		if parent, named := c.SettingNamed(devices.SettingParent).Ref(); named {
			children[parent.Path] = append(children[parent.Path], c.Path)
		}
		return true
	})
	all := slices.Clone(a.Covers)
	for i := 0; i < len(all); i++ {
		below := children[all[i]]
		delete(children, all[i]) // parents can be circular
		all = append(all, below...)
	}
	return all
}

// coverageEvery is how often a route is compared with a tree that keeps changing.
const coverageEvery = 10 * time.Second

// coverage is the cached result of comparing a route's filters with the tree.
type coverage struct {
	change  uint64
	at      time.Time
	problem string // why the route can match no alert
	warning string // names a path of the route that matches nothing
	labels  labelCoverage
}

// selectsAnAlert reports whether the route's paths match one of the alerts that it tracks.
func (r *activeRoute) selectsAnAlert() bool {
	for e := range r.tracker.Entries() {
		if path, _ := model.ParsePath(e.Alert.Path); e.Match == paging.Reached || selects(r.route.paths, path) {
			return true
		}
	}
	return false
}

// coverageOf returns a route's coverage, and recomputes it at intervals if the tree has changed.
func (d *dispatcher) coverageOf(r *activeRoute, now time.Time) coverage {
	c := &r.coverage
	wait := coverageEvery
	if c.problem+c.warning != "" { // a repair should show soon
		wait = scanInterval
	}
	if head := d.cfg.Tree.ChangeHead(); c.at.IsZero() || head != c.change && now.Sub(c.at).Abs() >= wait {
		*c = coverage{head, now, d.selectsNothing(r.route), d.danglingPath(r.route), c.labels}
	}
	return *c
}

// danglingPath names one of several paths or definitions of a route, if it matches nothing.
func (s *Service) danglingPath(r *route) string {
	for i := 0; i < len(r.paths) && len(r.paths) > 1; i++ {
		if single := (&route{Policy: r.Policy, path: r.path, paths: r.paths[i : i+1], within: r.within, author: r.author}); s.selectsNothing(single) != "" {
			return r.paths[i].String() + " matches no context that its author may see"
		}
	}
	for i := 0; i < len(r.definitions) && len(r.definitions) > 1; i++ {
		if single := (&route{Policy: r.Policy, path: r.path, definitions: r.definitions[i : i+1], within: r.within, author: r.author}); s.selectsNothing(single) != "" {
			return r.definitions[i].String() + " matches no definition"
		}
	}
	return ""
}

// selectsNothing says why a route's definitions, paths or tags match nothing, or is empty.
func (s *Service) selectsNothing(r *route) string {
	if len(r.definitions) > 0 && !s.exists(r.within, r.definitions, func(c *tree.Context) bool { return c.Schema.Kind == alerts.KindDefinition }) {
		return "it can match no alert: no definition matches its definitions; write them like /**/alerts/hot"
	}
	_, decider := s.authorshipOf(r)
	isSubject := func(c *tree.Context) bool {
		return c.Schema.Kind != controller.KindFolder && (r.author == nil || controller.Sees(decider, r.author.Principal, c))
	}
	if len(r.paths) == 0 && r.tags.IsZero() || s.hasSubject(r, r.within, isSubject) {
		return ""
	}

	// A site may export its alerts without the devices that they are about.
	for point := range controller.MountPoints(s.cfg.Tree) {
		devices, _ := point.Child("devices")
		if _, exported := s.cfg.Tree.Lookup(devices); !exported && r.tags.IsZero() && mayBeBelow(r.paths, devices) {
			return ""
		}
	}
	if !r.tags.IsZero() {
		return "it can match no alert: no context has its tags and matches its paths"
	}
	return "it can match no alert: no context other than a folder matches its paths, among those that its author may see; " +
		"a pattern that ends in /** includes all below it"
}

// maxNamed is how many alerts a finding of doctor names.
const maxNamed = 5

// checks reports the channels and routes that do not work, and the alerts that no route takes.
func (s *Service) checks(ctx context.Context, by access.Principal) (found []doctor.Finding) {
	const check = "notifications"
	decider := s.cfg.Router.Decider()
	ctx, cancel := context.WithTimeout(ctx, 2*saveTimeout)
	defer cancel()

	var unrouted []string
	routes := 0
	err := s.inLoop(ctx, func(d *dispatcher) {
		var all []*boundContext
		for _, c := range d.channels {
			all = append(all, c)
		}
		for _, r := range d.routes {
			all = append(all, &r.boundContext)
			routes = routes + 1
			if doubt := r.warning(); doubt != "" && controller.Sees(decider, by, &r.context) {
				found = append(found, doctor.Found(check, doctor.Warning, "correct it, unless what it names is yet to come", "%s may have a misspelt setting: %s", r.context.Path, doubt))
			}
			if r.works() && controller.Sees(decider, by, &r.context) {
				found = append(found, d.reviewAuthor(r.route)...)
			}
		}
		for _, b := range all {
			if len(b.published) > 1 && b.published[0].Text() == stateFailing && controller.Sees(decider, by, &b.context) {
				found = append(found, doctor.Found(check, doctor.Warning, "repair its settings, then call its function test", "%s is failing: %s", b.context.Path, b.published[1].Text()))
			}
		}
		for id, a := range d.open {
			isFault := a.Active && !lifecycle.IsDrill(id)
			if isFault && !d.takes(id) && alerts.Visible(decider, by, a) {
				unrouted = append(unrouted, fmt.Sprintf("%s (%s, %s)", a.Path, a.Severity, id))
			}
		}
	})

	slices.SortFunc(found, func(a, b doctor.Finding) int { return strings.Compare(a.Detail, b.Detail) })
	slices.Sort(unrouted)
	switch {
	case err != nil:
		return []doctor.Finding{doctor.Found(check, doctor.Unknown, "try again", "the routes do not answer: %v", err)}
	case len(unrouted) > 0:
		// A node without routes usually leaves notifying to the tier above it.
		state := doctor.Warning
		named := strings.Join(unrouted[:min(len(unrouted), maxNamed)], ", ")
		if routes == 0 {
			state = doctor.Skipped
		}
		if len(unrouted) > maxNamed {
			named += fmt.Sprintf(" and %d more", len(unrouted)-maxNamed)
		}
		found = append(found, doctor.Found(check, state, "try banyan routes test PATH, unless a route on another node takes them", "no route on this node takes the active alerts on %s", named))
	case len(found) == 0 && routes > 0:
		found = append(found, doctor.Good(check, "channels and routes work, and a route takes every active alert"))
	}
	return found
}

// warning returns the warning of a route that is not failing.
func (r *activeRoute) warning() string {
	if len(r.published) < 2 || r.published[0].Text() == stateFailing || r.published[1].Text() == detailOutlived {
		return ""
	}
	return r.published[1].Text()
}

// takes reports whether a route matches an alert.
func (d *dispatcher) takes(id string) bool {
	for _, r := range d.routes {
		if r.works() && (r.tracker.Entry(id) != nil || r.tracker.Awaits(id)) {
			return true
		}
	}
	return false
}
