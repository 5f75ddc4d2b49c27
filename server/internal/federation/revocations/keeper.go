package revocations

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
	"banyan/tree"
)

const (
	// minPause is the least time between two readings of the state, which a burst of changes shares.
	minPause = time.Second
	// renewEvery is how often the record is written without a change, so that its time says how current it is.
	renewEvery = time.Hour
	retryEvery = 10 * time.Second
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Auth     *auth.Auth
	Accounts *runas.Accounts
	Backups  *backups.Backups
	Sealer   *pki.Sealer
}

// keeper keeps the record in backup_dir current. A change reaches it about a second after it was confirmed.
type keeper struct {
	Config
	wake chan struct{} // capacity 1: the state may have changed

	mu      sync.Mutex // held while the record is written; guards the fields below
	last    *record    // nil until the first
	written string     // the file that has last; empty if writing it has failed
	placed  string     // the file that was last written
}

// Module registers the record with a node. It must start before the modules that read users and links.
func Module(cfg Config) controller.Module {
	k := &keeper{Config: cfg, wake: make(chan struct{}, 1)}
	cfg.Backups.AfterBackup = func(ctx context.Context) { k.update(ctx, true) }
	return controller.Module{
		Name: "revocations", Observe: k.observe, Start: k.applyPending,
		Tasks: []controller.Task{{Name: "revocations", Run: k.run}},
		Routes: []controller.Route{{
			Pattern: "GET /backup/revocations", Handler: http.HandlerFunc(k.serve),
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightAdminister, Field: "/system"},
		}},
	}
}

func (k *keeper) observe(changed []tree.Context, removed []tree.Tombstone) {
	matters := func(path model.Path) bool {
		return path == controller.SystemPath || isGuarded(path)
	}
	anyChanged := slices.ContainsFunc(changed, func(c tree.Context) bool { return matters(c.Path) })
	if anyChanged || slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return matters(t.Path) }) {
		controller.Signal(k.wake)
	}
}

func (k *keeper) run(ctx context.Context) error {
	for renew := true; ctx.Err() == nil; {
		wait := renewEvery
		if !k.update(ctx, renew) {
			wait = retryEvery
		}
		backoff.Sleep(ctx, minPause)

		renew = false
		select {
		case <-ctx.Done():
		case <-k.wake:
		case <-k.Accounts.Stopped():
		case <-k.Auth.AccessRecordsChanged():
		case <-time.After(wait):
			renew = true
		}
	}

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	k.update(last, false)
	return nil
}

// update writes the record if it has changed or is to be renewed, and reports whether it is current.
func (k *keeper) update(ctx context.Context, renew bool) (current bool) {
	if recipient, _ := backup.Recipient(k.Dir); recipient == "" { // there are no backups
		return true
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	err := k.write(ctx, renew)
	if ctx.Err() == nil {
		k.Backups.NoteRecordFailure(err)
	}
	return err == nil
}

func (k *keeper) write(ctx context.Context, renew bool) error {
	now, err := k.read(ctx)
	if err != nil {
		return err
	}
	file := ""
	if dir := k.Backups.Directory(); dir != "" {
		file = filepath.Join(dir, fileName(k.ID, k.Store))
	}

	before := k.last
	if before == nil {
		before = &record{}
		if file != "" && readFile(file, k.Sealer, suffix, before) != nil { // anything may have been revoked
			before = &record{Revoked: now.Revision.Number}
		}
	}
	now.Revoked = min(before.Revoked, now.Revision.Number)
	if before.State != nil && len(stepsBetween(before.State, now.State)) > 0 {
		now.Revoked = k.Store.Revision().Number
	}
	k.Backups.NoteRevocation(now.Revoked)
	k.last = now

	isCurrent := file == k.written && reflect.DeepEqual(now.State, before.State)
	if isCurrent && !renew {
		return nil
	}
	return k.place(file, now)
}

// place writes the record, and deletes the one in the previous backup_dir, which would become outdated.
func (k *keeper) place(file string, r *record) error {
	k.written = ""
	if k.placed != "" && k.placed != file {
		_ = os.Remove(k.placed) // that directory may be gone
	}
	k.placed = file
	if file == "" {
		return nil
	}

	if err := k.Backups.EnsureDir(filepath.Dir(file)); err != nil {
		return err
	}
	if err := writeFile(file, seal(k.Sealer, suffix, r)); err != nil {
		return err
	}
	k.written = file
	return nil
}

// read returns the node's present record.
func (k *keeper) read(ctx context.Context) (*record, error) {
	r := &record{Time: model.TimeOf(k.Reached()), Revision: k.Store.Revision(), Chain: k.Store.RevisionChain(), Anchors: map[string]model.ContextID{}}
	var contexts []tree.Context
	for _, folder := range folders {
		k.Tree.Walk(folder, nil, func(c *tree.Context) bool {
			if controller.Own(c) {
				contexts = append(contexts, *c)
			}
			return true
		})
	}

	var err error
	r.State, err = readState(ctx, k.Store, k.Sealer, contexts, k.Accounts.Stops())
	r.State.mapPrefixes(func(path model.Path) model.Path {
		if c, there := k.Tree.Lookup(path); there && controller.Own(&c) {
			r.Anchors[path.String()] = c.ID
		}
		return path
	})
	return r, err
}

// serve serves GET /backup/revocations, for those who keep downloaded backups.
func (k *keeper) serve(w http.ResponseWriter, q *http.Request) {
	r, err := k.read(q.Context())
	if err != nil {
		rest.Refuse(w, rest.Interrupted(q.Context(), err))
		return
	}
	backups.ServeBytes(w, fileName(k.ID, k.Store), seal(k.Sealer, suffix, r))
}
