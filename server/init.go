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
	"banyan/backup"
	"banyan/durable"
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
	"banyan/server/internal/events/eventlog"
	"banyan/server/internal/federation/linkadmin"
	"banyan/store"
)

// AdminName is the first administrator.
const AdminName = "admin"

// InitResult is what init made.
type InitResult struct {
	NodeID    model.NodeID
	AdminName string
	Password  string // shown once, kept nowhere
}

// InitConfig says which node is to be made.
type InitConfig struct {
	Dir, Name string
	// Hosts are what the API's certificate will be for; this machine where there are none.
	Hosts []string
	// Recipient is the public half of the recovery key, to which the node's backups are sealed; empty for none.
	Recipient string
	// Password is the administrator's; one is generated if it is empty.
	Password string
	// Version is that of the program, for the node's history of versions. It may be empty.
	Version string
}

// Init makes a node without a recovery key.
func Init(ctx context.Context, dir, name string, hosts []string) (InitResult, error) {
	return InitNode(ctx, InitConfig{Dir: dir, Name: name, Hosts: hosts})
}

// InitNode makes a node's directory: its root, the key for secrets, the database with the contexts that every node has, and the first administrator,
// with a password that is drawn. A directory in which a node is already is refused, and one that has anything else in it; one that was left half-made is
// completed. Where the result has a password the node is made, and the password holds, whatever the error says.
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
	if err := private(dir); err != nil {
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
		_ = s.Close() // what was wrong before says more
		return InitResult{}, err
	}
	err = s.Close()
	if err == nil && cfg.Recipient != "" {
		err = backup.SetRecipient(dir, cfg.Recipient) // last: of a node that is there already it stays
	}
	if err != nil {
		err = &model.Error{
			Kind: model.KindInternal, Op: "init " + dir, Detail: "the node is made, but may have no recovery key", Err: err,
			Remedy: "draw one with `banyan recovery renew` when the node runs",
		}
	}
	return result, err
}

// makeKeys makes the root and the key for secrets, or takes those that are there.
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

// beforeNode are the files and folders that people put into a directory for the node that they make there: the folders of their own for programs, profiles
// and MIB modules, the configuration, and the certificate that it names.
func beforeNode(dir string) []string {
	names := []string{"lost+found", "node.yaml", profilesFolder, programsFolder, "mibs"}
	file, err := config.LoadFile(filepath.Join(dir, "node.yaml"))
	if err != nil {
		return names // what is wrong with it is told when the node starts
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

// checkOwn refuses a directory in which something else lies: it would be closed to everybody who uses that. Hidden files come with a home directory.
func checkOwn(dir string) error {
	if _, err := pki.Look(dir); err == nil {
		return nil // a node is there, or what was made of one
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return model.Errorf(model.KindInvalid, "cannot read the node's directory: %w", err)
	}
	other, expected := "", beforeNode(dir)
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

// private makes a directory into which nobody else looks, also where it was there before.
func private(dir string) error {
	if err := checkOwn(dir); err != nil {
		return err
	}
	if err := durable.MakeDirs(dir, 0o700); err != nil {
		return model.Errorf(model.KindInvalid, "cannot create the node's directory: %w", err)
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return model.Errorf(model.KindInvalid, "cannot restrict access to the node's directory: %w", err)
	}
	return nil
}

// populate writes the contexts that a node begins with, in one commit.
func populate(ctx context.Context, s *store.Store, cfg *InitConfig, password string) error {
	there, err := s.Own(ctx)
	if err != nil {
		return err
	}
	if len(there) > 0 {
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
	for _, schema := range []model.Schema{system.NodeSchema, controller.FolderSchema, devicehub.DevicesSchema, eventlog.EventsSchema, correlation.RulesSchema, linkadmin.LinksSchema, auth.UserSchema, checks.Schema} {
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
		create.Settings = append(create.Settings, releases.InitialSettings(place.Kind)...)
		first.Changes = append(first.Changes, create)
	}
	// A node from an earlier release gets this at its start instead, with notifications off.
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
	return apply(ctx, s, first)
}

// apply makes one commit in a database that nothing runs on.
func apply(ctx context.Context, s *store.Store, c store.Commit) error {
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
