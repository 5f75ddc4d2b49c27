package revocations

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/store/backup"
	"banyan/tree"
)

// The choices for credentials that may have been revoked.
const (
	Keep = "keep"
	Hold = "hold"
)

// Restore decides which access a restored node has. Pass its Prepare to backup.Restore.
type Restore struct {
	// Dir is searched for records. File, if not empty, is the only one to use.
	Dir, File string
	// Fetched means that the backup is the newest at a consumer.
	Fetched bool
	// Choice is Keep, Hold or empty. It is needed where no record is found.
	Choice string
	// Release names the users whose sign-in is not held.
	Release []string

	Outcome
}

// Outcome is what Prepare has found.
type Outcome struct {
	// AsOf is the time up to which revocations are applied; zero if no record was found.
	AsOf    model.Time `json:"as_of,omitzero"`
	Applied []Item     `json:"applied,omitempty"`
	// Returning lists the credentials that may have been revoked, if no record was found or they are held.
	Returning []Item `json:"returning,omitempty"`
}

// Item is a context, with a change to it or a description.
type Item struct {
	Path model.Path `json:"path"`
	Kind string     `json:"kind"`
	What string     `json:"what,omitempty"`
}

// Prepare leaves the steps for the first start in the directory of a node that is being restored. It fails
// with model.KindConflict if a choice is needed.
func (r *Restore) Prepare(ctx context.Context, dir string, done *backup.Restored) error {
	sealer, err := pki.LoadSealer(dir)
	if err != nil {
		return err
	}
	saved, err := loadContents(ctx, dir, sealer)
	if err != nil {
		return err
	}
	records, doubt, err := r.find(sealer, &done.Header)
	if err != nil {
		return err
	}

	var later []state
	for _, found := range records {
		found.undoMoves(saved.paths)
		later = append(later, found.State)
		r.AsOf = found.Time
	}
	if r.Fetched && saved.sendsRevocations {
		r.AsOf = max(r.AsOf, done.Made)
	}
	if doubt != "" {
		r.AsOf = 0
	}
	steps := stepsBetween(saved.state, later...)
	for i := range steps {
		r.Applied = append(r.Applied, Item{steps[i].Path, steps[i].Kind, steps[i].what()})
	}

	holds, err := r.choose(saved.state, steps, doubt)
	if err != nil || len(steps)+len(holds) == 0 {
		return err
	}
	return writeFile(filepath.Join(dir, pendingFile), seal(sealer, pendingFile, pending{done.Restore.ID, append(steps, holds...)}))
}

// contents is what a backup says about access.
type contents struct {
	state state
	paths map[model.ContextID]model.Path
	// sendsRevocations means that its node gave consumers a new backup after each revocation.
	sendsRevocations bool
}

func loadContents(ctx context.Context, dir string, sealer *pki.Sealer) (saved contents, err error) {
	err = store.Peek(ctx, dir, sealer, func(s *store.Store) error {
		own, err := s.Own(ctx)
		if err != nil {
			return err
		}
		history, err := releases.Read(ctx, s)
		if err != nil {
			return err
		}
		saved.sendsRevocations = len(history) > 0 && history[len(history)-1].Release >= releases.Format7

		var contexts []tree.Context
		saved.paths = map[model.ContextID]model.Path{}
		for i := range own {
			p := &own[i]
			saved.paths[p.ID] = p.Path
			if isGuarded(p.Path) {
				contexts = append(contexts, tree.Context{ID: p.ID, Path: p.Path, Label: p.Label, Schema: p.Schema, Settings: p.Settings})
			}
		}
		stops, err := runas.StoredStops(ctx, s)
		if err != nil {
			return err
		}
		saved.state, err = readState(ctx, s, sealer, contexts, stops)
		return err
	})
	return saved, err
}

// find returns the records that follow a backup, the newest last. doubt says why they may not be all.
func (r *Restore) find(sealer *pki.Sealer, made *backup.Header) (records []*record, doubt string, err error) {
	if r.File != "" {
		found := &record{}
		err := readFile(r.File, sealer, suffix, found)
		if err == nil && !found.follows(made.Revision) {
			err = model.Errorf(model.KindInvalid, "%s is older than the backup, or of a node that was restored from an earlier one", r.File)
		}
		return []*record{found}, "", err
	}

	entries, _ := os.ReadDir(r.Dir) // one that cannot be read has no record
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), suffix) {
			continue
		}
		found := &record{}
		switch err := readFile(filepath.Join(r.Dir, e.Name()), sealer, suffix, found); {
		case err != nil && strings.HasPrefix(e.Name(), made.Node.Short()):
			doubt = err.Error()
		case err != nil: // of another node
		case found.follows(made.Revision):
			records = append(records, found)
		case found.Time > made.Made && !found.Chain.Holds(made.Revision):
			doubt = e.Name() + " is of a node that was restored from another backup"
		}
	}
	slices.SortFunc(records, func(a, b *record) int { return cmp.Compare(a.Time, b.Time) })
	return records, doubt, nil
}

// choose lists the credentials that return, and returns the steps that hold them if that is the choice.
func (r *Restore) choose(saved state, steps []step, doubt string) (holds []step, err error) {
	if r.AsOf != 0 && r.Choice != Hold {
		return nil, nil
	}
	unknown := slices.Clone(r.Release)
	for _, e := range returning(saved, steps) {
		r.Returning = append(r.Returning, Item{e.Path, e.Kind, e.Label})
		isReleased := e.Kind == controller.KindUser && slices.Contains(r.Release, e.Path.Base())
		if isReleased {
			unknown = slices.DeleteFunc(unknown, func(name string) bool { return name == e.Path.Base() })
		}
		if r.Choice == Hold && e.Kind != controller.KindLink && !isReleased {
			holds = append(holds, step{ID: e.ID, Path: e.Path, Kind: e.Kind, Records: map[string][]byte{auth.HeldSpace: []byte("restore")}})
		}
	}

	switch {
	case len(unknown) > 0:
		return nil, model.Errorf(model.KindInvalid, "no user %s returns with this backup", unknown[0])
	case r.Choice == "":
		return nil, &model.Error{
			Kind: model.KindConflict,
			Detail: fmt.Sprintf("%s, so %d credentials would return that may have been revoked",
				cmp.Or(doubt, "no record of revocations since the backup was found"), len(r.Returning)),
			Remedy: "put the node's *" + suffix + " file from its backup_dir beside the backup, or choose " +
				"`--credentials keep` or `--credentials hold --release YOUR-USER`",
		}
	}
	return holds, nil
}

// returning returns the users, tokens and links that the steps leave, in the order of their paths.
func returning(saved state, steps []step) []*entry {
	ended := map[model.ContextID]bool{}
	for i := range steps {
		ended[steps[i].ID] = steps[i].Remove || steps[i].Settings[links.SettingRevoked] != nil
	}
	kinds := []string{controller.KindUser, controller.KindToken, controller.KindLink}
	found := slices.DeleteFunc(slices.Collect(maps.Values(saved)), func(e *entry) bool { return ended[e.ID] || !slices.Contains(kinds, e.Kind) })
	slices.SortFunc(found, func(a, b *entry) int { return cmp.Compare(a.Path.String(), b.Path.String()) })
	return found
}
