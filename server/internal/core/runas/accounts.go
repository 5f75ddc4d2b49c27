package runas

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

const (
	accountSpace = "accounts" // of the records, whose keys are the users' IDs

	storeRetry       = 10 * time.Second
	recordsPerCommit = 100
)

// Accounts records the rights of this node's users while they have them, so that definitions which
// only watch can go on without them. It compares the users with its records whenever the authorizer is
// rebuilt. So no change of a user waits for it or bypasses it, and no definition stops in between.
type Accounts struct {
	cfg     Config
	wake    chan struct{} // capacity 1
	stopped chan struct{} // capacity 1; see Stopped

	storing sync.Mutex // held during a commit, so that an older record never replaces a newer one

	mu       sync.Mutex // guards the rest
	all      standings  // nil until it is loaded
	version  uint64
	unstored map[model.ContextID]bool
}

func newAccounts(cfg Config) *Accounts {
	return &Accounts{cfg: cfg, wake: make(chan struct{}, 1), stopped: make(chan struct{}, 1), unstored: map[model.ContextID]bool{}}
}

// load reads the records. The user of a damaged one keeps no rights.
func (a *Accounts) load(ctx context.Context) error {
	// An older release does not update the records, so a user may have had other rights when they left.
	unsure := !a.cfg.Releases.AllRun(releases.Format7) || a.cfg.Cluster != nil && !releases.ClusterRuns(ctx, a.cfg.Store, releases.Format7)

	all := standings{}
	err := a.cfg.Store.Records(ctx, accountSpace, "", func(key string, value []byte) error {
		var stored account
		id, err := model.ParseContextID(key)
		if err != nil || json.Unmarshal(value, &stored) != nil {
			return nil //nolint:nilerr // see above
		}
		for i, t := range stored.Terms {
			if unsure && !t.Ended {
				stored.Terms[i].Rules = nil
			}
		}
		all[id] = standingOf(stored)
		return nil
	})

	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = all
	a.cfg.Changed()
	return err
}

// Tenures brings the accounts up to date with a new authorizer, and returns them for it.
func (a *Accounts) Tenures(d *access.Decider) access.Tenures {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.all == nil {
		return nil
	}

	users, names := a.users(d)
	now := model.TimeOf(a.cfg.Reached())
	changed := map[model.ContextID]account{}
	for id, s := range a.all {
		u := users[id]
		if next, differs := s.following(&u, now); differs {
			changed[id] = next
		}
	}
	for id, u := range users {
		if a.all[id] == nil {
			changed[id], _ = account{Name: names[id], Since: now}.following(&u, now)
		}
	}
	a.replace(changed)
	return a.all
}

// users reads the present state and the name of each user.
func (a *Accounts) users(d *access.Decider) (map[model.ContextID]user, map[model.ContextID]string) {
	tokens := map[model.Path]map[string]model.Time{}
	a.cfg.Tree.Walk(controller.UsersPath, nil, func(c *tree.Context) bool {
		if holder := c.Path.Parent().Parent(); c.Schema.Kind == controller.KindToken {
			if tokens[holder] == nil {
				tokens[holder] = map[string]model.Time{}
			}
			tokens[holder][c.Path.Base()] = c.SettingNamed("expires").Time()
		}
		return true
	})
	isRole := map[string]bool{}
	for _, c := range controller.DirectlyBelow(a.cfg.Tree, controller.RolesPath) {
		isRole[c.Path.Base()] = true
	}

	users, names := map[model.ContextID]user{}, map[model.ContextID]string{}
	for _, c := range controller.DirectlyBelow(a.cfg.Tree, controller.UsersPath) {
		if c.Schema.Kind != controller.KindUser {
			continue
		}
		who := access.Principal{Chain: access.Chain{Person: access.Person{Name: c.Path.Base()}}}
		rules, roles, _ := d.RulesOf(c.Path.Base())
		names[c.ID] = c.Path.Base()
		users[c.ID] = user{
			exists: true, active: slices.ContainsFunc(rules, func(r access.Rule) bool { return r.Right > model.RightNone }),
			rules: rules, roles: slices.DeleteFunc(roles, func(role string) bool { return !isRole[role] }), tokens: tokens[c.Path],
			covers: func(rules []access.Rule) bool { return d.CanGrant(who, rules) == nil },
		}
	}
	return users, names
}

// replace puts accounts into effect, and has them stored. a.mu must be held.
func (a *Accounts) replace(changed map[model.ContextID]account) {
	if len(changed) == 0 {
		return
	}
	a.all = maps.Clone(a.all)
	a.version++
	for id, next := range changed {
		a.all[id], a.unstored[id] = standingOf(next), true
	}
	controller.Signal(a.wake)
}

// edit changes some accounts, and stores them. The change applies even if that fails.
func (a *Accounts) edit(ctx context.Context, change func(*account) bool) error {
	a.current()
	a.mu.Lock()
	changed := map[model.ContextID]account{}
	for id, s := range a.all {
		next := s.account
		next.Terms = slices.Clone(next.Terms)
		if change(&next) {
			changed[id] = next
		}
	}
	a.replace(changed)
	a.mu.Unlock()

	if len(changed) == 0 {
		return nil
	}
	a.cfg.Changed()
	a.cfg.Commits.Pulse.Kick()
	return a.store(ctx)
}

// Stop takes all rights from what the users of a name have saved so far, or with a token, from what was
// saved with that. Enabling the user again does not give them back.
func (a *Accounts) Stop(ctx context.Context, name, token string) error {
	defer controller.Signal(a.stopped)
	return a.edit(ctx, func(next *account) bool {
		switch {
		case next.Name != name, slices.Contains(next.StoppedTokens, token):
			return false
		case token != "":
			next.StoppedTokens = append(slices.Clip(next.StoppedTokens), token)
			return true
		}
		for i := range next.Terms {
			next.Terms[i].Ended, next.Terms[i].Stopped = true, true
		}
		return true
	})
}

// current returns the accounts, which the authorizer brings up to date.
func (a *Accounts) current() standings {
	all, _ := a.cfg.Decider().Tenures().(standings)
	return all
}

// Version changes whenever an account does.
func (a *Accounts) Version() uint64 {
	a.current()
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.version
}

// First returns the account of the earliest known user of a name, or zero.
func (a *Accounts) First(name string) (first model.ContextID) {
	var since model.Time
	for id, s := range a.current() {
		if s.Name == name && (first.IsZero() || s.Since < since) {
			first, since = id, s.Since
		}
	}
	return first
}

// RulesOf returns the rules of each term of the present and former users of a name.
func (a *Accounts) RulesOf(name string) (rules [][]access.Rule, known bool) {
	for _, s := range a.current() {
		if s.Name != name {
			continue
		}
		known = true
		for _, t := range s.Terms {
			rules = append(rules, t.Rules)
		}
	}
	return rules, known
}

// observe has the authorizer rebuilt soon after a change of users or roles, even if no request needs it.
func (a *Accounts) observe(changed []tree.Context, removed []tree.Tombstone) {
	concerns := func(path model.Path) bool {
		return controller.UsersPath.Contains(path) || controller.RolesPath.Contains(path)
	}
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return concerns(c.Path) }) ||
		slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return concerns(t.Path) }) {
		controller.Signal(a.wake)
	}
}

func (a *Accounts) run(ctx context.Context) error {
	for {
		a.current()
		var retry <-chan time.Time
		if err := a.store(ctx); err != nil && ctx.Err() == nil {
			a.cfg.Log.Debug("the last rights of users could not be stored", "error", err)
			retry = time.After(storeRetry)
		}
		select {
		case <-a.wake:
		case <-retry:
		case <-ctx.Done():
			return nil
		}
	}
}

// store commits the accounts that have changed.
func (a *Accounts) store(ctx context.Context) error {
	a.storing.Lock()
	defer a.storing.Unlock()
	a.mu.Lock()
	all, ids := a.all, slices.Collect(maps.Keys(a.unstored))
	a.mu.Unlock()

	for part := range slices.Chunk(ids, recordsPerCommit) {
		var changes []store.Change
		for _, id := range part {
			value, _ := json.Marshal(all[id].account) // names and valid rules always encode
			changes = append(changes, store.PutRecord{Space: accountSpace, Key: id.String(), Value: value})
		}
		if _, err := a.cfg.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
			return err
		}

		a.mu.Lock()
		for _, id := range part {
			if a.all[id] == all[id] {
				delete(a.unstored, id)
			}
		}
		a.mu.Unlock()
	}
	return nil
}
