package keeper

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/policy"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

const (
	// headStart is how long, per link, a mounted alert is left to the policies of the nodes below.
	headStart = 5 * time.Second
	// alertsPerPass prevents an alert storm from delaying users' entries. The next pass follows at once.
	alertsPerPass = 1000
)

// activePolicy is the state of a policy during one pass.
type activePolicy struct {
	*policy.Policy // nil if it is disabled or cannot work
	context        tree.Context
	scope          model.Path // its tenant, or the root
	author         access.Principal
	tags           *tags.Reader
	owner          string
	problem        error
}

// pass is one round of all policies.
type pass struct {
	*Keeper
	snapshot *index.Snapshot
	all      []*draft
	alerts   Alerts
	policies []*activePolicy // by name, which is their precedence within a scope
	byScope  map[model.Path][]*activePolicy
	loads    map[model.Path]load
}

func (k *Keeper) newPass(snapshot *index.Snapshot, all []*draft, open Alerts) *pass {
	p := &pass{Keeper: k, snapshot: snapshot, all: all, alerts: open, byScope: map[model.Path][]*activePolicy{}, loads: loadsOf(all)}
	for _, path := range snapshot.Policies {
		if c, exists := k.Tree.Lookup(path); exists && c.Schema.Kind == policy.Kind {
			r := &activePolicy{context: c, scope: path.Parent().Parent()}
			r.problem = k.prepare(r)
			p.policies = append(p.policies, r)
			p.byScope[r.scope] = append(p.byScope[r.scope], r)
		}
	}
	return p
}

// prepare reads a policy. If its rota or its procedure is missing, it returns an error, but the policy
// still opens incidents.
func (k *Keeper) prepare(r *activePolicy) error {
	settings, err := policy.New(r.context.Path, r.context.SettingNamed)
	if err != nil || !settings.Enabled {
		return err
	}
	authorizer := k.Router.Decider()
	author, err := runas.ParseWatcher(r.context.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil || !author.Present(k.Tree, authorizer, r.context.Path, policy.Kind) {
		return errors.New(runas.Gone)
	}
	r.Policy = settings
	r.author = author.Principal
	r.tags = tags.NewReader(k.Tree, authorizer, author.Principal)

	if r.owner, err = OwnerNamed(&k.Env, k.Router, r.author, r.Owner); err != nil || r.Procedure == "" {
		return err
	}
	_, _, err = k.stepsOf(r.author, r.scope, r.Procedure)
	return err
}

// candidates returns the alerts that need an incident: root causes first, then the most severe.
func (p *pass) candidates() (found []*alerts.Alert) {
	now, firstSeen := p.now(), map[string]model.Time{}
	for _, a := range p.alerts {
		muted := a.Suppressed != "" && (a.Suppressed != alerts.SuppressedRootCause || a.IsCutOff())
		current := a.Active && !a.Unreachable
		if muted || !current || p.hasIncident(a) {
			continue
		}

		firstSeen[a.ID] = min(cmp.Or(p.firstSeen[a.ID], now), now)
		if time.Duration(now-firstSeen[a.ID]) >= time.Duration(len(a.Via))*headStart {
			found = append(found, a)
		}
	}
	p.firstSeen = firstSeen

	slices.SortFunc(found, func(a, b *alerts.Alert) int {
		return cmp.Or(cmp.Compare(a.Cause, b.Cause), cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Since, b.Since))
	})
	return found
}

// hasIncident reports whether an alert is in an incident of any tier, or pages for one.
func (p *pass) hasIncident(a *alerts.Alert) bool {
	return a.Definition.Base() == builtin.IncidentWaiting || slices.ContainsFunc(p.snapshot.WithAlert(a.ID), func(s *index.Stored) bool {
		_, inside := index.AlertBelow(p.Tree, s.Root, a)
		return inside
	})
}

// assignAlerts gives each alert to the first policy that matches it. A tenant's come before the node's.
func (p *pass) assignAlerts() {
	if len(p.policies) == 0 {
		return
	}

	authorizer, count := p.Router.Decider(), 0
	for _, a := range p.candidates() {
		asOriginal := a
		if original := p.Subjects.OriginalOf(a.Definition); original != a.Definition {
			asOriginal = new(*a)
			asOriginal.Definition = original
		}
		policies := p.byScope[model.Root]
		if tenant, inside := isolation.PlaceOf(a.Context); inside {
			policies = slices.Concat(p.byScope[tenant], policies)
		}
		for _, r := range policies {
			matches := r.Policy != nil && (r.Matches(a, r.tags.At) || asOriginal != a && r.Matches(asOriginal, r.tags.At))
			if !matches || !alerts.Visible(authorizer, r.author, a) {
				continue
			}
			if p.assign(r, a) {
				count++
				break
			}
		}
		if count == alertsPerPass {
			return
		}
	}
}

// assign gives an alert to a policy. It reports false if the next policy should try.
func (p *pass) assign(r *activePolicy, a *alerts.Alert) bool {
	facts, scope := p.factsOf(r, a), p.scopeFor(r, a)
	err := p.addOrOpen(r, scope, facts)
	if err != nil && scope != r.scope { // a tenant that is full must not keep the provider from its incident
		err = p.addOrOpen(r, r.scope, facts)
	}
	r.problem = cmp.Or(err, r.problem)

	// The next policy's author may have the right, and the node may have the capacity that a tenant lacks.
	return err == nil || r.scope.IsRoot() && model.KindOf(err) != model.KindDenied
}

func (p *pass) factsOf(r *activePolicy, a *alerts.Alert) *policy.Facts {
	f := &policy.Facts{Alert: index.Describe(p.Tree, model.Root, a), Cause: a.Cause, Tags: r.tags.At(a.Path)}
	f.Definition, _ = a.Root.Below(a.Definition)
	f.Outage = r.OutageOf(a)
	f.SiteName = p.Name
	if !f.Site.IsRoot() {
		f.SiteName = f.Site.Base()
	}

	f.Device = cmp.Or(p.alerts[a.Cause], a).Path
	for path := f.Device; !path.IsRoot(); path = path.Parent() {
		if c, exists := p.Tree.Lookup(path); exists && subjects.IsDevice(c.Schema) {
			f.Device = path
			break
		} else if exists && c.Schema.Kind == devices.KindAvailability { // an MQTT device, and not its broker
			f.Device = path.Parent()
			break
		}
	}
	return f
}

// addOrOpen adds an alert to the incident that fits best in a scope, or opens one there.
func (p *pass) addOrOpen(r *activePolicy, scope model.Path, f *policy.Facts) error {
	if err := p.checkRoom(scope); err != nil {
		return err
	}

	var chosen *draft
	now := p.now()
	group := r.Group(f)
	best := policy.Unrelated
	for _, d := range slices.Backward(p.all) {
		if d.scope() != scope {
			continue
		}
		if fit := r.Fit(d.Incident, f, group, now); fit > best && p.checkOperable(r.author, d) == nil {
			chosen, best = d, fit
		}
	}

	if chosen == nil {
		return p.begin(r, scope, f, group)
	}
	p.loads[scope] = load{p.loads[scope].unresolved, p.loads[scope].entries + 1}
	return chosen.edit().Write(timeline.Entry{ID: timeline.NodeID(f.ID), Kind: timeline.KindAlert, Alert: f.Alert, By: r.name()}, now)
}

func (r *activePolicy) name() string { return "policy " + r.Path.Base() }

func (p *pass) begin(r *activePolicy, scope model.Path, f *policy.Facts, group string) (err error) {
	folder, exists := FolderBelow(p.Tree, scope)
	if !exists && !scope.IsRoot() {
		return errors.New("the tenant has no context for incidents; free its path incidents")
	} else if !exists {
		return errors.New("the node has no context for incidents; free the path /incidents, and restart it")
	}

	d := &draft{path: p.pathFor(folder.Path, f.ID)}
	if d.Incident, err = timeline.Begin(timeline.Entry{Value: r.Title(f), By: r.name()}, f.Severity, []*timeline.Alert{f.Alert}, p.now()); err != nil {
		return err
	}
	if err := cmp.Or(p.checkOperable(r.author, d), p.checkCapacity(scope, p.loads[scope], false)); err != nil {
		return err
	}
	d.Policy, d.Group = r.Path, group
	d.Called, d.Unpaged = 0, false // its alert already pages, so the incident does not
	p.all = append(p.all, d)

	if r.owner != "" {
		err = d.Write(timeline.Entry{ID: timeline.NodeID(timeline.KindOwner), Kind: timeline.KindOwner, Value: r.owner, By: r.name()}, p.now())
	}
	if r.Procedure != "" {
		err = cmp.Or(err, p.attachFirst(r.author, d, r.scope, r.Procedure))
	}

	// The incident exists even without its owner or its procedure.
	r.problem = cmp.Or(err, r.problem)
	p.loads[scope] = p.loads[scope].plus(d)
	return nil
}

func (p *pass) resolveRecovered() {
	now := p.now()
	for _, r := range p.policies {
		for _, d := range p.all {
			if r.Policy == nil || d.Policy != r.Path || !r.Resolves(d.Incident, now) {
				continue
			}
			e := timeline.Entry{ID: timeline.NodeID(timeline.Resolved, d.Round), Kind: timeline.KindState, Value: timeline.Resolved, Text: "All its alerts have cleared."}
			r.problem = cmp.Or(d.edit().Write(e, now), r.problem)
		}
	}
}

// publish shows each policy's problem. failure is that of the commit, or nil.
func (p *pass) publish(failure error) {
	for _, r := range p.policies {
		problem := ""
		if err := cmp.Or(r.problem, failure); err != nil {
			problem = err.Error()
		}
		p.PublishText(&r.context, policy.VariableProblem, problem)
	}
}
