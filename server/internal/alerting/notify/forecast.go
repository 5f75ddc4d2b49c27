package notify

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// Prospect is what a route would do with an alert for one of its channels, rotas or users.
type Prospect struct {
	Route  model.Path `json:"route"`
	Target model.Path `json:"target"` // the root if the problem is the whole route's
	Role   string     `json:"role,omitempty"`
	User   string     `json:"user,omitempty"`
	// Problem says why nobody would be reached there. Hidden means that the viewer may not know.
	Problem string `json:"problem,omitempty"`
	Hidden  bool   `json:"-"`
	// Standby means that the route waits for its node to be cut off.
	Standby bool `json:"-"`
}

// Forecast says whom this node's routes would notify now, as far as one user may see them. It sends
// nothing, and is for one goroutine and a short time.
type Forecast struct {
	service  *Service
	by       access.Principal
	now      time.Time
	routes   []*route
	refusing map[laneKey]string // why a channel does not deliver
	programs map[string]bool    // whether a channel is a webhook, a pager or Alertmanager
	remote   map[string]*reader // by channel
	standby  map[*route]bool
	tags     *tags.Reader
	children func() dependents.Children
}

// laneKey is a channel, for its own recipients or for one user.
type laneKey struct{ channel, user string }

// Forecast reads the routes, and the health of the channels.
func (s *Service) Forecast(ctx context.Context, by access.Principal) (*Forecast, error) {
	f := &Forecast{
		service: s, by: by, now: s.cfg.Now(), refusing: map[laneKey]string{}, programs: map[string]bool{}, tags: tags.NewNodeReader(s.cfg.Tree),
		remote: map[string]*reader{}, standby: map[*route]bool{},
		children: sync.OnceValue(func() dependents.Children { return dependents.FindChildren(s.cfg.Tree) }),
	}
	err := s.inLoop(ctx, func(d *dispatcher) {
		if s.changed.Swap(false) {
			d.reconcile(context.WithoutCancel(ctx), true)
		}
		for _, r := range d.routes {
			if r.works() && s.cfg.Router.Sees(by, &r.context) {
				f.routes = append(f.routes, r.route)
				f.standby[r.route] = r.standsBy()
			}
		}
		for path := range d.channels {
			f.noteChannel(path, d.queue.lane(path))
			f.programs[path] = d.isForPrograms(path)
			f.remote[path] = d.readerAt(path)
		}
	})
	slices.SortFunc(f.routes, func(a, b *route) int { return strings.Compare(a.path, b.path) })
	return f, err
}

// noteChannel records why a channel does not deliver. It omits the receiver's own error text, which
// an export may hide.
func (f *Forecast) noteChannel(path string, l *lane) {
	problem := ""
	switch {
	case l.channel == nil:
		problem = "the channel is disabled or cannot be used"
	case l.channel.onlyPersonal:
		problem = detailOnlyPersonal
	case !l.reachesOwn():
		problem = "the channel is failing"
	}
	f.refusing[laneKey{channel: path}] = problem

	for _, own := range l.deferred {
		if own.user != "" && own.problem != "" {
			f.refusing[laneKey{path, own.user}] = "messages to " + own.user + " are failing"
		}
	}
}

// Of returns the prospects of an alert with each route whose filters match it.
func (f *Forecast) Of(a *alerts.Alert) (all []Prospect) {
	o := &observed{path: a.Path, definition: a.Definition, severity: a.Severity, limits: f.service.limitsOf(a)}
	o.original = f.service.cfg.Subjects.OriginalOf(a.Definition)
	o.Alert.Tags = f.tags.At(a.Path)
	if len(a.Covers) > 0 {
		o.reaches = f.reacher(f.withDependents(a.Covers))
	}

	for _, r := range f.routes {
		if !r.takes(o) {
			continue
		}
		if problem := f.service.withholds(r, a, f.now); problem != "" {
			all = append(all, Prospect{Route: model.MustPath(r.path), Problem: problem})
			continue
		}
		steps := f.appendSteps(nil, r, a)
		if a.IsBlindLimit() && !r.matches(o) {
			steps = slices.DeleteFunc(steps, func(p Prospect) bool { return f.programs[p.Target.String()] })
		}
		all = append(all, steps...)
	}
	return all
}

// reacher returns a function like Service.reaches, with cheap tests first that rule out most
// routes.
func (f *Forecast) reacher(covers []model.Path) func(*route) bool {
	var below []model.Path
	return func(r *route) bool {
		if !slices.ContainsFunc(covers, func(cover model.Path) bool { return mayBeBelow(r.paths, cover) }) {
			return false
		}
		if r.tags.IsZero() {
			return f.service.reaches(r, covers)
		}

		if below == nil {
			below = f.withTagged(covers)
		}
		tagged := slices.ContainsFunc(below, func(path model.Path) bool { return r.tags.Matches(f.tags.At(path)) })
		return tagged && f.service.reaches(r, covers)
	}
}

// withTagged adds the contexts below these paths whose tags may differ from those of the paths.
func (f *Forecast) withTagged(covers []model.Path) []model.Path {
	all := slices.Clone(covers)
	for _, cover := range covers {
		top, there := f.service.cfg.Tree.Lookup(cover)
		oneOwner := there && subjects.IsDevice(top.Schema)
		f.service.cfg.Tree.Walk(cover, nil, func(c *tree.Context) bool {
			if c.Extra != "" || !oneOwner {
				all = append(all, c.Path)
			}
			return true
		})
	}
	return all
}

// withDependents adds all devices that depend on the covered ones through their parents.
func (f *Forecast) withDependents(covers []model.Path) []model.Path {
	all := slices.Clone(covers)
	for i := 0; i < len(all); i++ {
		for _, child := range f.children()[all[i]] {
			if !slices.Contains(covers, child) { // parents can be circular
				all = append(all, child)
			}
		}
	}
	return all
}

// appendSteps appends a prospect for each stage of a route, assuming that nobody acknowledges the
// alert.
func (f *Forecast) appendSteps(all []Prospect, r *route, a *alerts.Alert) []Prospect {
	var after time.Duration // of the latest step
	awaited, fallsBack := false, false
	for _, st := range r.stages() {
		if st.role == roleEscalation {
			if awaited || st.target == r.Fallback { // a step that reaches nobody is skipped at once
				after = st.after
			}
			awaited = false
		}
		st.after = after
		if st.role == roleFallback {
			st.after = 0
		}
		if st.role == roleFallback && !fallsBack || !r.schedule.covers(f.now.Add(st.after)) {
			continue
		}

		p := f.prospectOf(r, st, a)
		waits := strings.HasPrefix(p.Problem, prospectWaits) && a.Severity < minUrgentSeverity
		fallsBack = fallsBack || p.Problem != "" && !waits
		awaited = awaited || p.Problem == ""
		all = append(all, p)
	}
	return all
}

func (f *Forecast) prospectOf(r *route, st stage, a *alerts.Alert) Prospect {
	p := Prospect{Route: model.MustPath(r.path), Role: st.role, Standby: f.standby[r] && !r.isOwnLink(a.Path)}
	p.Target = rota.PathOf(st.target)
	state, visible := f.service.stageState(r, st, a, f.by, f.now)
	user, personal := strings.CutPrefix(state, prospectNotifies)
	problem, isChannel := f.refusing[laneKey{channel: st.target}]
	remote := f.remote[st.target]

	switch {
	case !visible:
		p.Hidden = true
	case personal:
		p.User = user
		p.Problem = f.refusalOf(st.target, user)
	case state != "" || !isChannel:
		p.Problem = cmp.Or(state, stateMissing)
	case remote != nil && !alerts.Visible(remote.decider, remote.who, a):
		p.Problem = problemNotExported
	default:
		p.Problem = problem
	}
	return p
}

// refusalOf says why a user cannot be reached, or is empty if one of their addresses works.
func (f *Forecast) refusalOf(target, user string) (problem string) {
	for _, channel := range f.service.cfg.OnCall.DirectoryOf(target).Channels(user) {
		if problem = f.refusing[laneKey{channel, user}]; problem == "" {
			break
		}
	}
	return problem
}

// Stopped lists the routes, and the channels of routes, that have stopped with their author.
func (f *Forecast) Stopped() (all []Prospect) {
	for _, r := range f.routes {
		entire := Prospect{Route: model.MustPath(r.path), Problem: stateStopped}
		var parts []Prospect
		for _, st := range r.stages() {
			if f.service.stopped(r, st.target) {
				part := entire
				part.Target = rota.PathOf(st.target)
				parts = append(parts, part)
			}
		}
		if len(parts) == len(r.stages()) {
			parts = []Prospect{entire}
		}
		all = append(all, parts...)
	}
	return all
}

// Gaps lists the routes that will reach nobody when the next gap in one of their rotas begins.
// Problem holds that time.
func (f *Forecast) Gaps() (all []Prospect) {
	for _, r := range f.routes {
		for _, st := range r.stages() {
			path, _ := model.ParsePath(st.target) // the root if it is none
			rota, there := f.service.cfg.Tree.Lookup(path)
			gap := f.service.cfg.Variable(path, "next_gap")
			if !there || gap.Type() != model.TypeTime || !f.service.cfg.Router.Sees(f.by, &rota) {
				continue
			}

			if at := gap.Time().Std(); r.schedule.covers(at) && !f.hasReceiver(r, at) {
				all = append(all, Prospect{Route: model.MustPath(r.path), Target: path, Problem: at.UTC().Format("2006-01-02 15:04 UTC")})
				break
			}
		}
	}
	return all
}

// hasReceiver reports whether any stage of a route stands for a channel or a user at a time.
func (f *Forecast) hasReceiver(r *route, at time.Time) bool {
	return slices.ContainsFunc(r.stages(), func(st stage) bool {
		_, problem := f.service.cfg.OnCall.Who(st.target, at)
		return problem == "" && !f.service.stopped(r, st.target)
	})
}
