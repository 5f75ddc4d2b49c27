package fleet

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/fleet/rollout"
	"banyan/server/internal/federation/fleet/sitetrial"
	"banyan/server/internal/federation/fleet/trial"
)

// stagedSite is the state of a staged assignment at one site, during one pass.
type stagedSite struct {
	rollout.Site
	site     *site
	progress *progress
	managed  bool
	fresh    bool  // the site has not received the current version
	planErr  error // why that version cannot be planned for the site
}

// stage does the work of step for all sites of a staged assignment.
func (r *reconciler) stage(ctx context.Context, a *assignment, sites []*site, claims *claims, records map[string]string) []*outcome {
	st := r.stagingOf(ctx, a)
	turns := make([]*stagedSite, len(sites))
	var tainted, others []rollout.Site // those with an unproven version go first, since this one may be its fix
	for i, s := range sites {
		t := r.survey(a, st, s, claims, records)
		turns[i] = t
		switch {
		case !t.managed || t.planErr != nil:
		case t.Tainted:
			tainted = append(tainted, t.Site)
		default:
			others = append(others, t.Site)
		}
	}
	if a.enabled {
		st.Rollout.Advance(slices.Concat(tainted, others), r.cfg.Now())
	}

	// Store the admitted sites before acting, or a restart could give the version to further sites.
	unsaved := r.saveStaging(ctx, a, st)
	held := unsaved != nil || !a.enabled || st.Rollout.Held()
	outcomes := make([]*outcome, len(turns))
	for i, t := range turns {
		if m := st.Rollout.Members[t.ID]; m != nil {
			outcomes[i] = r.stepMember(ctx, a, st, t, held, claims, records)
			outcomes[i].ring = m.Ring
		} else {
			outcomes[i] = r.stepWaiting(ctx, a, st, t, held, claims, records)
		}
	}
	return outcomes
}

// survey processes a site's latest report, and compares the site with the current version.
func (r *reconciler) survey(a *assignment, st *staging, s *site, claims *claims, records map[string]string) *stagedSite {
	at := target{a.id, s.Node}
	t := &stagedSite{site: s, progress: r.progress[at]}
	managed := r.variable(a.author.Principal, &s.system, variableManaged)
	t.managed = managed.Value.Bool()
	t.Site = rollout.Site{
		ID: s.Node.String(), Tainted: st.Tainted[s.Node.String()], Approved: r.cfg.CheckApproved(s.system.Path) == nil,
		Online: r.offlineSince(s.system.Path) == 0 && managed.Quality.Level == model.Good,
	}
	t.CanTry = r.canTry(a, s)
	r.takeReport(a, st, t, records)

	m := st.Rollout.Members[t.ID]
	hasIt := r.versionAt(at, records) == a.version && r.hasVersion(a, s, records)
	t.fresh = !hasIt || m != nil && m.Due()
	next := t.progress.ofNext()
	if t.managed {
		t.planErr = r.replan(a, s, next, t.fresh, claims)
		t.Affected = t.fresh && len(next.plan.batches) > 0
	}
	return t
}

// canTry reports whether a site shows its /devices, with the functions for trials.
func (f *Fleet) canTry(a *assignment, s *site) bool {
	path, _ := s.root.Join(controller.DevicesPath) // too long a path gives the root, which is no context
	c, exists := f.cfg.Tree.Lookup(path)
	visible := exists && c.ID.Node == s.Node && controller.Sees(f.cfg.Router.Decider(), a.author.Principal, &c)
	return visible && c.Schema.FunctionIndex(sitetrial.FunctionBegin) >= 0
}

// stepWaiting keeps the last good version at a site whose turn has not come.
func (r *reconciler) stepWaiting(
	ctx context.Context, a *assignment, st *staging, t *stagedSite, held bool, claims *claims, records map[string]string,
) *outcome {
	if !t.managed || t.planErr == nil && !t.Affected {
		return r.step(ctx, a, t.site, held || t.fresh, claims, records)
	}

	o := &outcome{site: t.site, plan: t.progress.next.plan, state: statePending, detail: "it waits for its turn"}
	switch {
	case t.planErr != nil:
		o.plan = &plan{}
		o.state = stateFailed
		o.detail = t.planErr.Error()
	case !t.Online:
		o.detail = "the site is offline"
	}

	good := r.lastGood(a, st)
	barred := t.site.byOwnTags && !a.hasSecrets() && hadSecrets(st.Good)
	if good != nil && good.version != a.version && !t.Tainted && !barred {
		o.lastGood = good
		kept := r.step(ctx, good, t.site, false, claims, records)
		if kept.state == stateFailed || kept.state == stateDrifted {
			o.detail += "; the last good version has " + kept.state + ": " + kept.detail
		}
	}
	o.detail = controller.Clip(o.detail, maxDetail)
	return o
}

// stepMember gives the version to a site whose turn has come, and follows its trial.
func (r *reconciler) stepMember(
	ctx context.Context, a *assignment, st *staging, t *stagedSite, held bool, claims *claims, records map[string]string,
) *outcome {
	m, p := st.Rollout.Members[t.ID], t.progress
	usable := t.managed && t.planErr == nil
	due := m.Due() && t.CanTry
	switch {
	case m.Verdict.Watching() || due && held:
		r.askForReport(ctx, a, m, t)
	case due && usable:
		r.startTrial(ctx, a, st, t)
	case m.Verdict.TookBack() || m.Verdict == trial.Missing:
	default:
		o := r.step(ctx, a, t.site, held || m.Due() && t.CanTry, claims, records)
		if m.Due() && !t.CanTry && t.Online {
			st.Rollout.Record(t.ID, untriedReport(o), r.cfg.Now())
		}
		o.detail = cmp.Or(o.detail, m.Detail)
		return o
	}

	o := &outcome{site: t.site, plan: p.next.plan, state: statePending, detail: m.Detail}
	switch {
	case m.Verdict.TookBack():
		o.state = stateTakenBack
	case m.Verdict == rollout.Refused:
		o.state = stateFailed
	case m.Verdict == trial.Missing:
	case !t.Online:
		o.detail = "it is its turn, and the site is offline"
	case m.Verdict == trial.Running:
		o.detail = "on trial: " + cmp.Or(m.Detail, "it has begun")
	case held:
		o.detail = "the assignment is paused"
	case p.lastErr != nil:
		o.detail = controller.Clip("it will be tried again: "+p.lastErr.Error(), maxDetail)
	default:
		o.detail = cmp.Or(m.Detail, "it is being applied")
	}
	return o
}

// untriedReport returns a substitute report for a site that cannot run a trial.
func untriedReport(o *outcome) trial.Report {
	switch o.state {
	case stateInSync, stateDrifted:
		return trial.Report{Verdict: rollout.Untried, Detail: "it got this version without a trial"}
	case stateFailed:
		return trial.Report{Verdict: rollout.Refused}
	}
	return trial.Report{Verdict: rollout.Admitted}
}

// resumption is a user's request to resume a roll-out.
type resumption struct {
	assignment model.ContextID
	done       chan error // capacity 1
}

func (r *reconciler) resume(ctx context.Context, id model.ContextID) error {
	a := r.loaded[id].assignment
	st := r.stagings[id.String()]
	if a == nil || st == nil || !st.Rollout.Held() {
		return model.Errorf(model.KindConflict, "there is no roll-out that has stopped or paused")
	}

	st.Rollout.Resume(r.cfg.Now())
	for t, p := range r.progress {
		if t.assignment == id {
			p.retryNow()
		}
	}
	return r.saveStaging(ctx, a, st)
}
