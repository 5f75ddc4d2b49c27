package failover

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
	"banyan/store"
)

// markerFile holds the member's name. It lies beside Folder, so that a member that has lost Folder
// is not taken for a single node. Backups do not contain it.
const markerFile = "member.name"

// CheckSingle refuses the directory of a member that has lost Folder. As a single node it would have
// the cluster's identity, and confirm writes that the cluster never sees.
func CheckSingle(dir string) error {
	name, lost := lostMember(dir)
	if !lost {
		return nil
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: dir + " belongs to the cluster member " + name + ", but its folder " + Folder + " is missing",
		Remedy: "run `banyan cluster replace " + name + "` and join with an empty directory; " + othersMayServe +
			", and only if they are gone for good, use `banyan cluster recover`",
	}
}

func lostMember(dir string) (name string, lost bool) {
	file := filepath.Join(dir, markerFile)
	if _, err := os.Stat(file); err != nil || IsMember(dir) {
		return "", false
	}
	raw, _ := os.ReadFile(file) // the name only improves messages
	return strings.TrimSpace(string(raw)), true
}

func removeMarker(dir string) error {
	if err := os.Remove(filepath.Join(dir, markerFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// recoverLost is Recover for a member that has lost Folder, and with it the log and the means to ask
// the others.
func recoverLost(ctx context.Context, cfg store.Config, name string, apply bool) (Recovery, error) {
	plan := Recovery{Member: name, WithoutLog: true}
	cfg.Replica = true
	s, err := store.Open(ctx, cfg)
	if err != nil {
		return plan, err
	}
	applied, err := s.Applied()
	if err == nil && applied == 0 {
		err = model.Errorf(model.KindConflict, "this member never received the node's data: recover another one")
	}
	if err != nil || !apply {
		return plan, errors.Join(err, s.Close())
	}
	restore := store.Restore{Time: cfg.Now(), Backup: cfg.Now(), After: s.Epoch()}
	_, _ = rand.Read(restore.ID[:]) // it never fails
	if err := s.Close(); err != nil {
		return plan, err
	}
	if err := store.MarkRestored(ctx, filepath.Join(cfg.Dir, databaseFile), restore); err != nil {
		return plan, err
	}
	return plan, removeMarker(cfg.Dir)
}

// WrongKey explains store.ErrWrongKey in a member's directory.
func WrongKey(dir string) *model.Error {
	return &model.Error{
		Kind: model.KindConflict, Detail: filepath.Join(dir, pki.SecretFile) + " is not the cluster's key: " + store.ErrWrongKey.Error(),
		Remedy: "copy " + pki.SecretFile + " from another member, or use `banyan cluster replace`",
	}
}

// checkFiles makes sure that a starting member could lead. Otherwise it would count towards the fault
// tolerance until the moment it is needed.
func (g *Group) checkFiles(ctx context.Context) error {
	if err := g.store.CheckKey(context.WithoutCancel(ctx)); errors.Is(err, store.ErrWrongKey) {
		return WrongKey(g.dir)
	} else if err != nil {
		return asDamage(err)
	}
	g.verifySettings(ctx)

	g.adopting.Lock()
	defer g.adopting.Unlock()
	missing := g.Roster().clone()
	maps.DeleteFunc(missing.Files, func(name string, _ []byte) bool {
		_, err := os.Stat(filepath.Join(g.dir, name))
		return !errors.Is(err, fs.ErrNotExist)
	})
	for name := range missing.Files {
		g.log.Warn("a file is missing, and is restored from the cluster's copy", "file", name)
	}
	if err := missing.writeFiles(g.dir); err != nil {
		return err
	}
	marker := &Roster{Files: map[string][]byte{markerFile: []byte(g.member.Name + "\n")}}
	return marker.writeFiles(g.dir)
}
