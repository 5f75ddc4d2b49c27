// Package revocations keeps a restore from bringing back access that has ended since the backup. It
// writes a record of who has access beside the backups, and applies it to a restored node. Package auth
// enforces the holds that take its place where there is no record.
package revocations

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"

	protobuf "google.golang.org/protobuf/proto"
)

// folders have all contexts that decide who has access.
var folders = []model.Path{controller.UsersPath, controller.RolesPath, controller.LinksPath, controller.ExportsPath, auth.ProvidersPath}

func isGuarded(path model.Path) bool {
	return slices.ContainsFunc(folders, func(folder model.Path) bool { return folder.Contains(path) })
}

// state has the contexts that decide who has access, by the key that keyOf gives them.
type state map[string]*entry

// entry is what one context contributes to access. Later versions read it as JSON, so fields are only added.
type entry struct {
	ID    model.ContextID `json:"id"`
	Path  model.Path      `json:"path"`
	Kind  string          `json:"kind"`
	Label string          `json:"label,omitempty"`
	// Settings are encoded by encode. A damaged one is left out, so that a restore can repair it.
	Settings map[string][]byte            `json:"settings,omitempty"`
	Records  map[string]auth.AccessRecord `json:"records,omitempty"`
	Stop     *runas.Stop                  `json:"stop,omitempty"` // makes this an entry without a context
}

// keyOf identifies a context across a restore, and returns its settings that decide about access. The key
// is empty for a context that decides nothing.
func keyOf(c *tree.Context) (key string, settings []string) {
	switch kind := c.Schema.Kind; {
	case kind == controller.KindUser: // by ID, because a new user may get the name of a removed one
		return c.ID.String(), []string{auth.SettingPassword, auth.SettingEnabled, auth.SettingRoles, auth.SettingRules, auth.SettingTunnels}
	case kind == controller.KindToken:
		return c.ID.String(), nil
	case kind == controller.KindLink: // by its peer, which may have joined anew
		peer := c.SettingNamed(links.SettingPeer).Text()
		if peer == "" || c.SettingNamed(links.SettingRevoked).Bool() {
			return "", nil
		}
		return peer + " " + c.SettingNamed(links.SettingRole).Text(), []string{auth.SettingEnabled, links.SettingRoots}
	case c.Path == controller.LinksPath:
		return c.Path.String(), []string{links.SettingRevokedIDs}
	case kind == controller.KindFolder:
		return "", nil
	case c.Path.Parent() == auth.ProvidersPath:
		return kind + " " + c.Path.String(), []string{auth.SettingEnabled, "groups", auth.SettingTOTPExempt}
	case kind == controller.KindRole, kind == controller.KindForeign, kind == controller.KindExport:
		for _, s := range c.Schema.Settings {
			settings = append(settings, s.Name)
		}
		return kind + " " + c.Path.String(), settings
	}
	return "", nil
}

// readState returns the state of a node's own contexts.
func readState(ctx context.Context, s *store.Store, sealer *pki.Sealer, contexts []tree.Context, stops map[string]runas.Stop) (state, error) {
	records, err := auth.AccessRecords(ctx, s, sealer)
	if err != nil {
		return nil, err
	}

	all := state{}
	for key, stop := range stops {
		path, _ := controller.UsersPath.Child(stop.Name) // it was a user's name
		all[key] = &entry{Path: path, Stop: &stop}
	}
	for i := range contexts {
		c := &contexts[i]
		key, names := keyOf(c)
		if key == "" {
			continue
		}
		e := &entry{ID: c.ID, Path: c.Path, Kind: c.Schema.Kind, Label: c.Label, Records: records[c.ID.String()]}
		e.Settings, err = settingsOf(ctx, s, c, names)
		if err != nil {
			return nil, err
		}
		all[key] = e
	}
	return all, nil
}

// settingsOf returns stored values, so a setting with its default has none.
func settingsOf(ctx context.Context, s *store.Store, c *tree.Context, names []string) (map[string][]byte, error) {
	settings := map[string][]byte{}
	for _, name := range names {
		i := c.Schema.SettingIndex(name)
		if i < 0 || s.CheckSetting(c.ID, "") != nil {
			continue
		}

		var value model.Value
		var err error
		if c.Schema.Settings[i].Secret {
			value, err = s.Secret(ctx, c.ID, name)
		} else if i < len(c.Settings) {
			value = c.Settings[i]
		}
		switch {
		case err == nil:
			settings[name] = encode(value)
		case model.KindOf(err) != model.KindCorrupt:
			return nil, err
		}
	}
	return settings, nil
}

func encode(v model.Value) []byte {
	if v.IsNone() {
		return nil
	}
	encoded, _ := protobuf.MarshalOptions{Deterministic: true}.Marshal(proto.FromValue(v)) // stored values are valid
	return encoded
}

func decode(encoded []byte) (model.Value, error) {
	if len(encoded) == 0 {
		return model.Value{}, nil
	}
	var v modelv1.Value
	if err := protobuf.Unmarshal(encoded, &v); err != nil {
		return model.Value{}, err
	}
	return proto.ToValue(&v)
}

// value returns a setting's stored value, or none.
func (e *entry) value(name string) model.Value {
	v, _ := decode(e.Settings[name]) // it was encoded by this package
	return v
}

func (e *entry) isDisabled() bool { return e.value(auth.SettingEnabled).Equal(model.Bool(false)) }
