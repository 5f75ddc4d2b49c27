package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// The states of an assignment at a site.
const (
	stateInSync    = "in-sync"
	statePending   = "pending"
	stateDrifted   = "drifted"
	stateFailed    = "failed"
	stateOffline   = "offline" // in sync when it was last seen
	stateUnmanaged = "not-managed"
	stateTakenBack = "taken-back" // only of a staged assignment
)

const (
	// recordSpace holds, for each assignment and site, the version that the site has received. That
	// distinguishes drift from a version that has not arrived yet, even after a restart.
	recordSpace = "fleet"

	passEvery    = 2 * time.Second
	applyTimeout = time.Minute
	maxApplying  = 16
	firstBackoff = 2 * time.Second
	maxBackoff   = 30 * time.Minute
	maxDetail    = 2000
)

// outcome is the state of an assignment at a site after one pass. It is immutable.
type outcome struct {
	site          *site
	state, detail string
	plan          *plan
	change        uint64 // of the assignment's context
	leftovers     []leftover
	ring          int         // of a staged assignment; 0 before the site's turn
	barred        bool        // only its own tags select the site, so it does not get the assignment
	lastGood      *assignment // the last good version, which the site keeps until its turn
}

// progress is the reconciler's state for one target.
type progress struct {
	// The plan stays valid while its inputs are the same.
	assignment       *assignment
	contexts         map[model.Path]tree.Context
	fresh            bool // the site has not received the version yet
	others           []*assignment
	ownershipChanges int
	plan             *plan
	planErr          error // why the assignment cannot be planned for the site

	running   *attempt
	version   string // of the latest attempt
	lastErr   error  // the error of the latest attempt
	tries     int    // since the site was last in sync; drives the backoff
	notBefore time.Time

	// The remaining fields are for a staged assignment.
	next     *progress // holds only the current version's plan; the plan above may be for the last good version
	finished *attempt  // a finished attempt whose report has not been processed yet
	asking   *attempt  // a running request for a report
	asked    time.Time
}

// retryNow ends the backoff.
func (p *progress) retryNow() { p.tries, p.notBefore, p.lastErr = 0, time.Time{}, nil }

// ofNext returns p.next, and creates it if necessary.
func (p *progress) ofNext() *progress {
	if p.next == nil {
		p.next = &progress{plan: &plan{}}
	}
	return p.next
}

// reconciler compares assignments with their sites and applies the differences. Only one goroutine
// uses it.
type reconciler struct {
	*Fleet
	wait      sync.WaitGroup
	applying  int
	loaded    map[model.ContextID]loaded
	progress  map[target]*progress
	applied   map[string]string             // the records in recordSpace
	created   map[string]creations          // by the key of the target
	named     map[string]settingsfile.Names // the records in namedSpace
	unsaved   []store.Change                // changes to created and named that are not stored yet
	published map[model.ContextID]string
	stagings  map[string]*staging // by the ID of the assignment
	// unstaged holds the last enabled state of each assignment that is not staged. If the next change
	// is staged, that state becomes the last good version.
	unstaged map[model.ContextID]*assignment
	// ownershipChanges counts the changes to created and named at each site, which outdate its plans.
	ownershipChanges map[model.NodeID]int
}

func (t target) key() string { return t.assignment.String() + " " + t.node.String() }

func (r *reconciler) run(ctx context.Context) error {
	defer r.wait.Wait()
	r.loaded = map[model.ContextID]loaded{}
	r.progress = map[target]*progress{}
	r.applied = map[string]string{}
	r.published = map[model.ContextID]string{}
	err := r.cfg.Store.Records(ctx, recordSpace, "", func(key string, value []byte) error {
		r.applied[key] = string(value)
		return nil
	})
	if err == nil {
		err = r.loadCreations(ctx)
	}
	if err == nil {
		err = r.loadNamed(ctx)
	}
	if err == nil {
		err = r.loadStagings(ctx)
	}
	// A site whose last values are not loaded would look unmanaged.
	for err == nil && r.cfg.Tree.AwaitLoaded(ctx) == nil && ctx.Err() == nil {
		var again <-chan time.Time
		if all := assignmentsIn(r.cfg.Tree); len(all)+len(r.loaded)+len(r.applied)+len(r.created)+len(r.stagings) > 0 {
			began := time.Now()
			r.pass(ctx, all)
			again = time.After(max(passEvery, 10*time.Since(began)))
		}
		r.passDone.Ring()
		select {
		case <-again:
		case <-r.wake:
		case request := <-r.resumptions:
			request.done <- r.resume(ctx, request.assignment)
		case <-ctx.Done():
		}
	}
	return err
}

// pass reconciles every assignment at each of its sites once.
func (r *reconciler) pass(ctx context.Context, all []tree.Context) {
	r.mu.Lock()
	forced := r.forced
	r.forced = map[target]bool{}
	r.mu.Unlock()
	records := map[string]string{}
	r.collect(records)
	r.expireStagings(ctx, all)
	current, matches, claims := r.match(ctx, all, records)

	reports := map[model.ContextID][]*outcome{}
	for i := range all {
		c := &all[i]
		if current[c.ID].err != nil {
			continue
		}
		for _, s := range matches[c.ID].admitted {
			t := target{c.ID, s.Node}
			if r.progress[t] == nil {
				r.progress[t] = &progress{}
			}
			if forced[t] { // it is pending again, also if the site is offline now
				records[t.key()] = ""
				r.progress[t].retryNow()
			}
		}
		reports[c.ID] = r.stepAll(ctx, current[c.ID].assignment, matches[c.ID].admitted, claims, records)
		for _, s := range matches[c.ID].barred {
			reports[c.ID] = append(reports[c.ID], barredOutcome(s))
		}
		for _, o := range reports[c.ID] {
			o.change = c.Change
		}
	}

	// Drop the state of assignments and targets that no longer exist.
	maps.DeleteFunc(r.unstaged, func(id model.ContextID, _ *assignment) bool { return current[id].changes == nil })
	maps.DeleteFunc(r.progress, func(t target, p *progress) bool { return !claims.matched[t] && p.running == nil })
	alive := map[string]bool{}
	for id := range current {
		alive[id.String()] = true
	}
	for key := range r.applied {
		if id, _, _ := strings.Cut(key, " "); !alive[id] {
			records[key] = ""
		}
	}
	r.findLeftovers(current, reports)
	r.forgetAssignments(alive)
	r.record(ctx, records)
	r.loaded = current
	r.mu.Lock()
	r.reports = reports
	r.mu.Unlock()
	r.publish(all, reports)
}

// collect processes the attempts that have ended.
func (r *reconciler) collect(records map[string]string) {
	for t, p := range r.progress {
		if p.running == nil || !p.running.ended() {
			continue
		}
		r.noteCreations(t, p.running.created)
		r.noteNamed(t, r.named[t.key()].With(p.running.named))
		p.lastErr = p.running.err
		if p.running.request != [16]byte{} {
			p.finished = p.running
		} else if p.lastErr == nil {
			records[t.key()] = p.version
		}
		p.running = nil
		p.notBefore = r.cfg.Now().Add(backoff.Policy{First: firstBackoff, Max: maxBackoff}.Delay(p.tries))
		r.applying--
	}
}

func (r *reconciler) stepAll(ctx context.Context, a *assignment, sites []*site, claims *claims, records map[string]string) (all []*outcome) {
	if r.isStaged(ctx, a, sites, claims, records) {
		return r.stage(ctx, a, sites, claims, records)
	}
	if a.enabled {
		r.unstaged[a.id] = a
	}
	for _, s := range sites {
		all = append(all, r.step(ctx, a, s, false, claims, records))
	}
	return all
}

// step compares one site, and starts to apply the assignment if that is due and it is not held.
func (r *reconciler) step(ctx context.Context, a *assignment, s *site, held bool, claims *claims, records map[string]string) *outcome {
	t := target{a.id, s.Node}
	p, o := r.progress[t], &outcome{site: s, plan: &plan{}}
	finish := func(state, detail string) *outcome {
		o.state = state
		o.detail = controller.Clip(detail, maxDetail)
		return o
	}
	managed := r.variable(a.author.Principal, &s.system, variableManaged)
	if !managed.Value.Bool() {
		return finish(stateUnmanaged, "to opt in, run at the site: banyan set /system:accept_fleet true")
	}
	fresh := !r.hasVersion(a, s, records)
	if err := r.replan(a, s, p, fresh, claims); err != nil {
		return finish(stateFailed, err.Error())
	}
	offline := r.offlineSince(s.system.Path) != 0 || managed.Quality.Level != model.Good
	o.plan = p.plan
	if p.running == nil && (offline || p.version != a.version) {
		p.retryNow()
	}
	refused := p.lastErr != nil && !isTransient(p.lastErr)
	paused := held || !a.enabled
	mayCorrectDrift := a.enforce && !paused && !offline
	switch {
	case p.running != nil && refused:
		return finish(stateFailed, p.lastErr.Error())
	case p.running != nil:
		return finish(statePending, "it is being applied")
	case len(p.plan.batches) == 0 && offline:
		return finish(stateOffline, "it was in sync when it was last seen")
	case len(p.plan.batches) == 0:
		p.tries = 0
		p.lastErr = nil
		records[t.key()] = a.version
		return finish(stateInSync, "")
	case !fresh && !p.plan.onlyTakeovers && !mayCorrectDrift:
		return finish(stateDrifted, "it was changed after it was applied")
	case paused:
		return finish(statePending, "the assignment is paused")
	case offline:
		return finish(statePending, "the site is offline")
	case !r.cfg.Now().Before(p.notBefore) && r.applying < maxApplying:
		planned := p.plan
		r.start(ctx, a, p, [16]byte{}, func(ctx context.Context, running *attempt) error {
			return r.apply(ctx, a, s, planned, len(planned.batches), running)
		})
	}
	if refused {
		return finish(stateFailed, p.lastErr.Error())
	} else if p.lastErr != nil {
		return finish(statePending, "it will be tried again: "+p.lastErr.Error())
	}
	return finish(statePending, "it is being applied")
}

// replan brings p.plan up to date.
func (r *reconciler) replan(a *assignment, s *site, p *progress, fresh bool, claims *claims) error {
	if err := claims.grant(a, s.Node); err != nil {
		return err
	}
	contexts, err := r.mirrored(a, s)
	if err != nil {
		return err
	}
	others := claims.others(a, s.Node)
	sameContexts := maps.EqualFunc(p.contexts, contexts, func(a, b tree.Context) bool { return a.Change == b.Change })
	sameOwnership := p.ownershipChanges == r.ownershipChanges[s.Node] && slices.Equal(p.others, others)
	if p.assignment == a && p.fresh == fresh && sameContexts && sameOwnership {
		return p.planErr
	}

	t := target{a.id, s.Node}
	if !fresh && a.enabled { // what earlier versions had set, and this one does not, has been reset
		r.noteNamed(t, a.namedInOthers(&ownership{created: r.created[t.key()]}, contexts))
	}
	p.assignment = a
	p.fresh = fresh
	p.contexts = contexts
	p.others = others
	p.ownershipChanges = r.ownershipChanges[s.Node]
	p.plan, p.planErr = r.planSite(a, s, contexts, r.ownershipOf(t, others), fresh)
	return p.planErr
}
