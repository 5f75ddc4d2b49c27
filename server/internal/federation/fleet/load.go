package fleet

import (
	"context"
	"errors"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"
)

// loaded is a parsed assignment, with the change numbers and the authorizer that it was parsed with.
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
	now.id = c.ID
	if !now.author.Present(r.cfg.Tree, now.decider, c.Path, kindAssignment) {
		now.err = errors.New("its author no longer has access; assign it again to take it over")
	}
	return now
}

// selectedSites are the sites that an assignment selects; see assignment.partition.
type selectedSites struct{ admitted, barred []*site }

// match loads all assignments, and finds the sites of those that are valid.
func (r *reconciler) match(ctx context.Context, all []tree.Context, records map[string]string) (map[model.ContextID]loaded, map[model.ContextID]selectedSites, *claims) {
	current := map[model.ContextID]loaded{}
	matches := map[model.ContextID]selectedSites{}
	exempt := map[model.ContextID][]string{}
	claims := newClaims()
	for i := range all {
		a := r.load(ctx, &all[i])
		current[all[i].ID] = a
		if a.err != nil {
			continue
		}

		selected := r.selected(a.author.Principal, a.Selection)
		exempt[a.id] = r.exemptSites(a.assignment, selected, records)
		admitted, barred := a.partition(selected, exempt[a.id])
		matches[a.id] = selectedSites{admitted, barred}
		claims.add(a.assignment, admitted)
	}

	r.mu.Lock()
	r.exempt = exempt
	r.mu.Unlock()
	return current, matches, claims
}
