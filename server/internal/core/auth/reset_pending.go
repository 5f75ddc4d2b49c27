package auth

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// A reset never writes to a stopped node's database. That would make a cluster member differ from
// the others, migrate the files of an older release, and use up the first start after a restore.
// Instead it waits in a file, which is encrypted so that writing one takes the node's key.
const resetsFile = "resets.pending"

// Directory is the data directory in which resets wait for the node.
type Directory struct {
	Path   string
	Sealer *pki.Sealer
	// AskLeader sends a request to ServeReset of the cluster's leader; nil for a single node.
	AskLeader func(ctx context.Context, request []byte) ([]byte, error)
}

// Reset asks the cluster's leader to apply a reset, or else stores it for the node's next start.
// The node or member must be stopped. An empty password leaves the user's password unchanged.
func (d *Directory) Reset(ctx context.Context, r Reset, password string) (outcome ResetOutcome, err error) {
	if password != "" {
		if r.Hash, err = NewPasswords().Hash(ctx, password); err != nil {
			return outcome, err
		}
	}

	err = store.Peek(ctx, d.Path, d.Sealer, func(s *store.Store) (err error) {
		unanswered := ""
		if d.AskLeader != nil {
			if outcome, err = d.send(ctx, &r); isFinal(err) {
				return err
			}
			unanswered = err.Error()
		}
		outcome, err = d.addPending(ctx, s, r)
		outcome.Unanswered = unanswered
		return err
	})
	return outcome, err
}

// isFinal reports whether a reset was applied, or refused for good.
func isFinal(err error) bool {
	return err == nil || slices.Contains([]model.ErrorKind{model.KindNotFound, model.KindInvalid, model.KindConflict}, model.KindOf(err))
}

func (d *Directory) send(ctx context.Context, r *Reset) (outcome ResetOutcome, err error) {
	request, _ := json.Marshal(r) // plain fields
	answer, err := d.AskLeader(ctx, request)
	if err != nil {
		return outcome, err
	}
	return outcome, json.Unmarshal(answer, &outcome)
}

// addPending checks a reset against the stopped node's users, and adds it to the pending ones.
func (d *Directory) addPending(ctx context.Context, s *store.Store, r Reset) (ResetOutcome, error) {
	own, err := s.Own(ctx)
	if err != nil {
		return ResetOutcome{}, err
	}
	var contexts []tree.Context
	for i := range own {
		if p := &own[i]; controller.UsersPath.Contains(p.Path) {
			contexts = append(contexts, tree.Context{ID: p.ID, Path: p.Path, Schema: p.Schema, Settings: p.Settings})
		}
	}
	c, err := r.examine(ctx, &factors{env: controller.Env{Store: s}, sealer: d.Sealer}, contexts)
	if err != nil || r.done(&c) {
		return c.outcome(), err
	}

	r.Replaces = c.digest()
	pending, _ := d.pending() // an unreadable file is replaced
	if at := slices.IndexFunc(pending, func(other Reset) bool { return other.User == r.User }); at >= 0 {
		r.include(&pending[at])
		pending = slices.Delete(pending, at, at+1)
	}

	outcome := c.outcome()
	outcome.Pending = true
	plain, _ := json.Marshal(append(pending, r)) // plain fields
	return outcome, atomicfile.ReplaceAsOwner(filepath.Join(d.Path, resetsFile), d.Sealer.Seal(plain, model.ContextID{}, resetsFile), 0o600)
}

// include merges an earlier pending reset of the same user into r, unless that one is outdated.
func (r *Reset) include(earlier *Reset) {
	if bytes.Equal(earlier.Replaces, r.Replaces) {
		r.Hash = cmp.Or(r.Hash, earlier.Hash)
		r.Admin = r.Admin || earlier.Admin
	}
}

func (d *Directory) pending() (resets []Reset, err error) {
	sealed, err := os.ReadFile(filepath.Join(d.Path, resetsFile))
	if err != nil {
		return nil, err
	}
	plain, err := d.Sealer.Open(sealed, model.ContextID{}, resetsFile)
	if err != nil {
		return nil, err
	}
	return resets, json.Unmarshal(plain, &resets)
}

// drain applies the pending resets, and then removes their file. After an error it can be repeated.
func (d *Directory) drain(ctx context.Context, log hclog.Logger, apply func(context.Context, *Reset) (ResetOutcome, error)) error {
	pending, err := d.pending()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		log.Error("the pending resets of users cannot be read; repeat the command that made them", "error", err)
	}

	for i := range pending {
		switch _, err := apply(ctx, &pending[i]); {
		case !isFinal(err):
			return err
		case err != nil:
			log.Error("the reset of a user was dropped; repeat the command that made it", "user", pending[i].User, "error", err)
		default:
			log.Warn("a user was reset by the owner of the data directory", "user", pending[i].User, "by", pending[i].By)
		}
	}
	if err := os.RemoveAll(filepath.Join(d.Path, resetsFile)); err != nil {
		return err
	}
	return atomicfile.SyncDir(d.Path)
}

// Forward sends a member's pending resets to the leader, as soon as there is one or until ctx ends.
func (d *Directory) Forward(ctx context.Context, log hclog.Logger) {
	retry := backoff.Policy{First: 50 * time.Millisecond, Max: time.Second}
	for attempt := 1; d.drain(ctx, log, d.send) != nil; attempt++ {
		if !backoff.Sleep(ctx, retry.Delay(attempt)) {
			return
		}
	}
}

// applyPending applies the resets in this node's directory. A failure must not keep it from starting.
func (a *Auth) applyPending(ctx context.Context) {
	env := &a.External.env
	d := &Directory{Path: env.Dir, Sealer: a.Sessions.factors.sealer}
	if err := d.drain(ctx, env.Log, a.applyReset); err != nil && ctx.Err() == nil {
		env.Log.Error("the pending resets of users were not applied, and stay for the next start", "error", err)
	}
}
