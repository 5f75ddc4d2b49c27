package server

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/linkadmin"
	"banyan/store"
	"banyan/store/backup"
)

// AdminName is the first administrator.
const AdminName = "admin"

// InitResult describes a new node.
type InitResult struct {
	NodeID    model.NodeID
	AdminName string
	Password  string // shown once; only its hash is stored
}

// InitConfig describes the node to create.
type InitConfig struct {
	Dir, Name string
	// Hosts are the names in the API's certificate. The default is this machine's name.
	Hosts []string
	// Recipient is the public half of the recovery key, which encrypts backups. It may be empty.
	Recipient string
	// Password is the administrator's; one is generated if it is empty.
	Password string
	// Version is that of the program, for the node's history of versions. It may be empty.
	Version string
}

// Init creates a node without a recovery key.
func Init(ctx context.Context, dir, name string, hosts []string) (InitResult, error) {
	return InitNode(ctx, InitConfig{Dir: dir, Name: name, Hosts: hosts})
}

// InitNode creates a node's directory: its root CA, the key for secrets, and the database with the
// built-in contexts and the first administrator. It refuses a directory that holds a node or
// unrelated files, and completes one that an interrupted call left behind.
//
// If the result has a password, the node exists and the password is valid, even if there is an error.
func InitNode(ctx context.Context, cfg InitConfig) (InitResult, error) {
	dir, name := cfg.Dir, cfg.Name
	if err := model.CheckName(name); err != nil {
		return InitResult{}, model.Errorf(model.KindInvalid, "the node's name: %w", err)
	}
	for _, host := range cfg.Hosts {
		if err := pki.CheckHost(host); err != nil {
			return InitResult{}, err
		}
	}
	if err := makePrivateDir(dir); err != nil {
		return InitResult{}, err
	}
	authority, seal, err := makeKeys(dir, name)
	if err != nil {
		return InitResult{}, err
	}
	s, err := store.Open(ctx, store.Config{Dir: dir, Node: authority.ID(), Name: name, Sealer: seal})
	if err != nil {
		return InitResult{}, err
	}
	result := InitResult{NodeID: authority.ID(), AdminName: AdminName, Password: cmp.Or(cfg.Password, auth.DrawPassword())}
	if err := populate(ctx, s, &cfg, result.Password); err != nil {
		_ = s.Close() // the earlier error is the more useful one
		return InitResult{}, err
	}
	err = s.Close()
	if err == nil && cfg.Recipient != "" {
		err = backup.SetRecipient(dir, cfg.Recipient) // last, so that an existing node keeps its key
	}
	if err != nil {
		err = &model.Error{
			Kind: model.KindInternal, Op: "init " + dir, Detail: "the node is made, but may have no recovery key", Err: err,
			Remedy: "draw one with `banyan recovery renew` when the node runs",
		}
	}
	return result, err
}

// makeKeys creates the root CA and the key for secrets, or loads those that exist.
func makeKeys(dir, name string) (*pki.Authority, *pki.Sealer, error) {
	authority, err := pki.Create(dir, name, time.Now())
	if model.KindOf(err) == model.KindExists {
		authority, err = pki.Load(dir)
	}
	if err != nil {
		return nil, nil, err
	}
	seal, err := pki.CreateSealer(dir)
	if model.KindOf(err) == model.KindExists {
		seal, err = pki.LoadSealer(dir)
	}
	return authority, seal, err
}

// preparedFiles lists what an administrator may put into a directory before the node is created: the
// folders for programs, profiles and MIB modules, node.yaml, and the certificates that it names.
func preparedFiles(dir string) []string {
	names := []string{"lost+found", "node.yaml", profilesFolder, programsFolder, "mibs"}
	file, err := config.LoadFile(filepath.Join(dir, "node.yaml"))
	if err != nil {
		return names // the error is reported when the node starts
	}
	dir, _ = filepath.Abs(dir) // as LoadFile did
	for _, own := range []string{file.API.Certificate, file.API.Key, file.ACME.CA, file.ACME.EABKeyFile} {
		if within, err := filepath.Rel(dir, own); err == nil && own != "" {
			first, _, _ := strings.Cut(within, string(filepath.Separator))
			names = append(names, first)
		}
	}
	return names
}

// checkUnused refuses a directory with unrelated files, because their users would lose access to
// them. Hidden files are allowed, since a home directory has some.
func checkUnused(dir string) error {
	if _, err := pki.Look(dir); err == nil {
		return nil // it holds a node, which may be incomplete
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return model.Errorf(model.KindInvalid, "cannot read the node's directory: %w", err)
	}
	other, expected := "", preparedFiles(dir)
	for _, e := range entries {
		if name := e.Name(); !strings.HasPrefix(name, ".") && !slices.Contains(expected, name) {
			other = name
		}
	}
	if other == "" {
		return nil
	}
	return &model.Error{
		Kind: model.KindExists, Op: "init " + dir, Detail: "the directory is not empty: " + other + " is in it, and a node closes its directory to all others",
		Remedy: "give the node a directory of its own, like " + filepath.Join(dir, "banyan"),
	}
}

// makePrivateDir creates a directory that only its owner can read, or restricts an existing one.
func makePrivateDir(dir string) error {
	if err := checkUnused(dir); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(dir, 0o700); err != nil {
		return model.Errorf(model.KindInvalid, "cannot create the node's directory: %w", err)
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return model.Errorf(model.KindInvalid, "cannot restrict access to the node's directory: %w", err)
	}
	return nil
}

// populate writes the contexts that a node begins with, in one commit.
func populate(ctx context.Context, s *store.Store, cfg *InitConfig, password string) error {
	existing, err := s.Own(ctx)
	if err != nil {
		return err
	}
	if len(existing) > 0 {
		return &model.Error{Kind: model.KindExists, Op: "init " + cfg.Dir, Detail: "a node is there already",
			Remedy: "start it, or choose another directory; a node whose password was never shown has to be removed and made anew"}
	}
	hash, err := auth.NewPasswords().Hash(ctx, password)
	if err != nil {
		return err
	}
	now := time.Now()
	created := releases.History{{Release: releases.Current, Program: cfg.Version, Since: now.UTC()}}
	first := store.Commit{Class: store.ClassPeople, Time: model.TimeOf(now), Changes: created.Records()}
	schemas := map[string]model.SchemaHash{}
	for _, schema := range []model.Schema{system.NodeSchema, controller.FolderSchema, devicehub.DevicesSchema, eventrecorder.EventsSchema, correlation.RulesSchema, linkadmin.LinksSchema, auth.UserSchema, checks.Schema} {
		encoded, err := proto.NewSchema(schema)
		if err != nil {
			return err
		}
		schemas[schema.Kind] = encoded.Hash
		first.Changes = append(first.Changes, store.PutSchema{Schema: encoded})
	}
	for _, place := range controller.OwnPlaces {
		create := store.Create{ID: s.NewID(), Path: place.Path, Label: place.Label, Schema: schemas[place.Kind]}
		if place.Kind == controller.KindNode && len(cfg.Hosts) > 0 {
			create.Settings = []store.Setting{{Name: controller.SettingHosts, Value: model.String(strings.Join(cfg.Hosts, ","))}}
		}
		first.Changes = append(first.Changes, create)
	}
	first.Changes = append(first.Changes, store.Create{ID: s.NewID(), Path: checks.Path, Label: checks.Label, Schema: schemas[checks.Kind]})
	admin, err := controller.UsersPath.Child(AdminName)
	if err != nil {
		return err
	}
	everything := auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})
	first.Changes = append(first.Changes, store.Create{
		ID: s.NewID(), Path: admin, Label: "Administrator", Schema: schemas[controller.KindUser],
		Settings: []store.Setting{{Name: auth.SettingPassword, Value: model.String(hash)}, {Name: auth.SettingRules, Value: everything}},
	})
	return commitOffline(ctx, s, first)
}

// commitOffline makes one commit in the database of a node that is not running.
func commitOffline(ctx context.Context, s *store.Store, c store.Commit) error {
	prepared, err := s.Prepare(ctx, c)
	if err != nil {
		return err
	}
	tx, err := s.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.Apply(&prepared); err != nil {
		return err
	}
	_, err = tx.Commit(s.FirstChange())
	return err
}
