package fleet

import (
	"context"
	"errors"
	"slices"

	"banyan/access"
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
