package fleet

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"banyan/internal/backoff"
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
	lastGood      *assignment // the last good version, which the site keeps until its turn
}

// progress is the reconciler's state for one target.
type progress struct {
	// The plan stays valid while its inputs are the same.
	assignment *assignment
	contexts   map[model.Path]tree.Context
	fresh      bool // the site has not received the version yet
	plan       *plan
	planErr    error // why the assignment cannot be planned for the site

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

// reconciler compares assignments with their sites and applies the differences. Only one goroutine
// uses it.
type reconciler struct {
	*Fleet
	wait      sync.WaitGroup
	applying  int
	loaded    map[model.ContextID]loaded
	progress  map[target]*progress
	applied   map[string]string    // the records in recordSpace
	created   map[string]creations // by the key of the target
	unsaved   []store.Change       // changes to created that are not stored yet
	published map[model.ContextID]string
	stagings  map[string]*staging // by the ID of the assignment
	// unstaged holds the last enabled state of each assignment that is not staged. If the next change
	// is staged, that state becomes the last good version.
	unstaged map[model.ContextID]*assignment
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

// claim is a context at a site, which only one assignment may set.
type claim struct {
	node model.NodeID
	path model.Path
}

// pass reconciles every assignment at each of its sites once.
func (r *reconciler) pass(ctx context.Context, all []tree.Context) {
	r.mu.Lock()
	forced := r.forced
	r.forced = map[target]bool{}
	r.mu.Unlock()
	current := map[model.ContextID]loaded{}
	reports := map[model.ContextID][]*outcome{}
	claims := map[claim]model.Path{}
	seen := map[target]bool{}
	records := map[string]string{}
	r.collect(records)
	r.expireStagings(ctx, all)
	for i := range all {
		c := &all[i]
		a := r.load(ctx, c)
		current[c.ID] = a
		if a.err != nil {
			continue
		}
		sites := r.sitesOf(a.assignment)
		for _, s := range sites {
			t := target{c.ID, s.Node}
			seen[t] = true
			if r.progress[t] == nil {
				r.progress[t] = &progress{}
			}
			if forced[t] { // it is pending again, also if the site is offline now
				records[t.key()] = ""
				r.progress[t].retryNow()
			}
		}
		reports[c.ID] = r.stepAll(ctx, a.assignment, sites, claims, records)
		for _, o := range reports[c.ID] {
			o.change = c.Change
		}
	}
	// Drop the state of assignments and targets that no longer exist.
	maps.DeleteFunc(r.unstaged, func(id model.ContextID, _ *assignment) bool { return current[id].changes == nil })
	maps.DeleteFunc(r.progress, func(t target, p *progress) bool { return !seen[t] && p.running == nil })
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

func (r *reconciler) stepAll(ctx context.Context, a *assignment, sites []*site, claims map[claim]model.Path, records map[string]string) (all []*outcome) {
	if a.staged {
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
func (r *reconciler) step(ctx context.Context, a *assignment, s *site, held bool, claims map[claim]model.Path, records map[string]string) *outcome {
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
	paused := held || !a.enabled
	mayCorrectDrift := a.enforce && !paused && !offline
	switch {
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
		batches := p.plan.batches
		r.start(ctx, a, p, [16]byte{}, func(ctx context.Context, running *attempt) error { return r.apply(ctx, a, s, batches, running) })
	}
	if p.lastErr != nil && !isTransient(p.lastErr) {
		return finish(stateFailed, p.lastErr.Error())
	} else if p.lastErr != nil {
		return finish(statePending, "it will be tried again: "+p.lastErr.Error())
	}
	return finish(statePending, "it is being applied")
}

// replan brings p.plan up to date. Of two assignments that set the same context, the first by name
// wins, or they would undo each other forever.
func (r *reconciler) replan(a *assignment, s *site, p *progress, fresh bool, claims map[claim]model.Path) error {
	if own := &a.files[len(a.files)-1]; !own.shared && a.enabled {
		for _, path := range own.paths {
			if other, taken := claims[claim{s.Node, path}]; taken && other != a.path {
				return fmt.Errorf("%s is also set by %s", path, other)
			}
		}
		for _, path := range own.paths {
			claims[claim{s.Node, path}] = a.path
		}
	}
	contexts, err := r.mirrored(a, s)
	if err != nil {
		return err
	}
	if p.assignment != a || p.fresh != fresh || !maps.EqualFunc(p.contexts, contexts, func(a, b tree.Context) bool { return a.Change == b.Change }) {
		p.assignment = a
		p.fresh = fresh
		p.contexts = contexts
		p.plan, p.planErr = r.planSite(a, s, contexts, fresh)
	}
	return p.planErr
}
