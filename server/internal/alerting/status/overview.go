package status

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Limits of the list of problems.
const (
	defaultProblems = 100
	maxProblems     = 10_000
)

// site sums up the contexts that one node owns and that arrive over one route.
type site struct {
	tally
	via         []string
	path        model.Path // the common ancestor of those contexts
	devices     int32
	unreachable model.Time
	leftOut     bool // the user does not get the alerts of some of its devices

	inMaintenance      int32 // active alerts
	outsideMaintenance level // its status without those alerts and the outages that they report
	underMaintenance   bool  // maintenance covers an alert about its contexts, or its being unreachable
}

// problem is a device, link, mount or service that does not work.
type problem struct {
	context tree.Context
	role    model.StatusRole
	level   level
	state   string
}

// overview collects the answer to Status.
type overview struct {
	total    tally
	sites    map[string]*site // by route
	problems []problem
	mounts   []problem // stale mounts, which their links usually explain
	planned  subtrees  // devices and links whose outages are in maintenance
	cut      subtrees  // what is mounted over those links

	route tree.Route // of the previous context, which is nearly always that of the next
	site  *site
}

func (o *overview) siteOf(via []string, path model.Path) *site {
	key := strings.Join(via, " ")
	if o.sites[key] == nil {
		o.sites[key] = &site{via: via, path: path}
	}
	return o.sites[key]
}

// add counts a context for its site and the total, and lists it if it is a problem.
func (o *overview) add(c *tree.Context, s *tree.Summary, r model.StatusRole, l level) {
	if o.site == nil || !slices.Equal(o.route, c.Route) {
		o.route = c.Route
		o.site = o.siteOf(c.Route.Names(), c.Path)
	}
	current := o.site
	for !current.path.Contains(c.Path) {
		current.path = current.path.Parent()
	}

	if r == model.ByDeviceState {
		current.devices++
	}
	current.unreachable = cmp.Or(current.unreachable, s.Unreachable)
	current.addContext(c.Path, r, l)
	o.total.addContext(c.Path, r, l)

	if s.Unreachable != 0 && o.cut.has(c.Path) {
		current.underMaintenance = true
	} else if l > current.outsideMaintenance && (s.Unreachable != 0 || !o.isPlanned(c)) { // a device's maintenance does not make its site known
		current.outsideMaintenance = l
	}

	isEquipment := r == model.ByDeviceState || r == model.ByLinkState
	isFailing := l == levelDown || l == levelUnknown
	isFailingService := r == model.ByServiceState && l == levelWarning
	if (isEquipment && isFailing || isFailingService) && s.Unreachable == 0 {
		o.problems = append(o.problems, problem{*c, r, l, s.State})
	}
	if c.Schema.Kind == controller.KindMount && s.State == "stale" && s.Unreachable == 0 {
		o.mounts = append(o.mounts, problem{*c, r, l, s.State})
	}
}

// addUnlinked lists the stale mounts that have no link to be listed in their place.
func (o *overview) addUnlinked(in controller.View) {
	for i := range o.mounts {
		c := &o.mounts[i].context
		link, _ := controller.LinksPath.Child(c.SettingNamed(controller.SettingLink).Text())
		link, _ = c.Path.Parent().Parent().Join(link) // it is a path of the mount's owner
		if _, there := in.Lookup(link); !there {
			o.problems = append(o.problems, o.mounts[i])
		}
	}
}

// noteMute marks the site of the latest context as one that cannot store alerts.
func (o *overview) noteMute() {
	o.site.worsen(levelCritical, o.site.path)
	o.site.outsideMaintenance = max(o.site.outsideMaintenance, levelCritical)
	o.total.worsen(levelCritical, o.site.path)
}

// notePlanned records the device or link whose outage an alert in maintenance reports, and what is
// behind it.
func (o *overview) notePlanned(a *alerts.Alert) {
	if a.InWindow && a.Variable == devices.VariableState {
		o.planned[a.Path] = true
		for _, path := range a.Covers {
			o.planned[path] = true
			if path != a.Path {
				o.cut[path] = true
			}
		}
	}
}

// isPlanned reports whether maintenance explains the status of a context that is reachable.
func (o *overview) isPlanned(c *tree.Context) bool {
	if c.Schema.Kind == controller.KindMount && len(o.cut) > 0 {
		point, _ := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
		point, _ = c.Path.Parent().Parent().Join(point) // it is a path of the mount's owner
		return o.cut[point]
	}
	return o.planned.has(c.Path)
}

// subtrees is a set of paths with everything below them.
type subtrees map[model.Path]bool

func (s subtrees) has(path model.Path) bool {
	for ; len(s) > 0 && !path.IsRoot(); path = path.Parent() {
		if s[path] {
			return true
		}
	}
	return false
}

// siteFor returns the site at which an alert counts. A user who sees nothing of its owner but the outage
// of a link finds it at the site behind that link.
func (o *overview) siteFor(a *alerts.Alert) *site {
	if _, isShown := o.sites[strings.Join(a.Via, " ")]; isShown {
		return o.siteOf(a.Via, a.Root)
	}

	var nearest *site
	for _, st := range o.sites {
		isCut := slices.ContainsFunc(a.Covers, func(path model.Path) bool { return path.Contains(st.path) })
		if isCut && (nearest == nil || st.path.Compare(nearest.path) < 0) {
			nearest = st
		}
	}
	if nearest == nil {
		return o.siteOf(a.Via, a.Root)
	}
	return nearest
}

// addAlert counts an alert at its owner. subject is the site whose context it is about.
func (o *overview) addAlert(a *alerts.Alert, subject *site) {
	owner := o.siteFor(a)
	owner.addAlert(a, a.Path)
	o.total.addAlert(a, a.Path)
	if !a.InWindow {
		owner.outsideMaintenance = max(owner.outsideMaintenance, alertLevel(a))
		return
	}
	owner.inMaintenance++
	if !slices.ContainsFunc(a.Covers, func(path model.Path) bool { return o.cut[path] }) { // otherwise the maintenance is at the link's far end
		cmp.Or(subject, owner).underMaintenance = true
	}
}

func (st *site) message(name string) *apiv1.SiteStatus {
	m := &apiv1.SiteStatus{
		Name: name, Path: st.path.String(), Via: st.via, Status: st.level.String(), Stale: st.unreachable.String(),
		Devices: st.devices, Down: st.down, Unknown: st.unknown, Alerts: st.alerts, InMaintenance: st.inMaintenance, AlertsLeftOut: st.leftOut,
	}
	if st.underMaintenance && st.outsideMaintenance == levelOK {
		m.StatusOutsideMaintenance = "maintenance"
	} else if st.underMaintenance || st.inMaintenance > 0 {
		m.StatusOutsideMaintenance = st.outsideMaintenance.String()
	}
	return m
}

// Status lists the sites, and the devices, links and services that do not work.
func (s *Service) Status(ctx context.Context, q *apiv1.StatusRequest) (*apiv1.StatusResponse, error) {
	path, err := model.ParsePath(cmp.Or(q.GetPath(), "/"))
	if err != nil {
		return nil, err
	}
	limit := int(cmp.Or(q.GetLimit(), defaultProblems))
	if limit < 1 || limit > maxProblems {
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, maxProblems)
	}

	v := s.viewOf(auth.CallerOf(ctx).Principal)
	o := &overview{sites: map[string]*site{}, planned: subtrees{}, cut: subtrees{}}
	var active []*alerts.Alert
	for _, a := range s.cfg.Alerts() {
		if a.Active && path.Contains(a.Path) && v.seesAlert(a) {
			active = append(active, a)
			o.notePlanned(a)
		}
	}

	coverage := s.cfg.Subjects.Coverage(v.decider, v.who)
	v.survey(path, func(c *tree.Context, summary *tree.Summary, r model.StatusRole, l level) {
		if controller.Sees(v.decider, v.who, c) {
			o.add(c, summary, r, l)
			if summary.Unreachable == 0 && s.cfg.Mute(c) {
				o.noteMute()
			}
			o.site.leftOut = o.site.leftOut || r == model.ByDeviceState && !coverage.Includes(c)
		}
	})

	for _, a := range active {
		var subject *site
		if c, there := s.cfg.Tree.Lookup(a.Path); there && a.InWindow {
			subject = o.sites[strings.Join(c.Route.Names(), " ")]
		}
		o.addAlert(a, subject)
	}
	if len(o.sites) == 0 && !path.IsRoot() { // a mistyped path must not look healthy
		return nil, access.NotFound("status", model.Address{Path: path})
	}

	out := &apiv1.StatusResponse{Node: s.cfg.Name, Status: o.total.level.String(), Down: o.total.down, Unknown: o.total.unknown, Alerts: o.total.alerts}
	for _, st := range slices.SortedFunc(maps.Values(o.sites), func(a, b *site) int {
		return cmp.Or(cmp.Compare(min(len(a.via), 1), min(len(b.via), 1)), a.path.Compare(b.path), slices.Compare(a.via, b.via))
	}) {
		m := st.message(s.owner(st.via))
		m.MaintenanceVia = v.maintenanceVia(st)
		out.Sites = append(out.Sites, m)
	}

	o.addUnlinked(s.cfg.Tree)
	slices.SortFunc(o.problems, func(a, b problem) int {
		return cmp.Or(cmp.Compare(b.level, a.level), a.context.Path.Compare(b.context.Path))
	})
	for i := range min(len(o.problems), limit) {
		out.Problems = append(out.Problems, s.describe(v, &o.problems[i]))
	}
	out.Omitted = int32(len(o.problems) - len(out.Problems))
	return out, nil
}

func (s *Service) owner(via []string) string {
	if len(via) == 0 {
		return s.cfg.Name
	}
	return via[len(via)-1]
}

func (s *Service) describe(v *view, p *problem) *apiv1.StatusProblem {
	c := &p.context
	text := func(name string) string {
		variable := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
		isVisible := v.decider.Decide(access.Question{Principal: v.who, Entity: variable, Need: model.RightView}).Allowed
		if r, _ := s.cfg.Tree.Read(model.Address{Path: c.Path, Name: name}); isVisible && !r.Sample.Value.IsNone() {
			return r.Sample.Value.String()
		}
		return ""
	}
	since, detail := devices.VariableStateSince, devices.VariableLastError
	if p.role != model.ByDeviceState {
		since, detail = "since", "detail"
	}
	return &apiv1.StatusProblem{
		Path: c.Path.String(), Kind: c.Schema.Kind, Label: c.Label, Node: s.owner(c.Route.Names()),
		Status: p.level.String(), State: p.state, Since: text(since), Detail: text(detail),
	}
}
