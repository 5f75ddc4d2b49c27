package runas

import (
	"context"
	"encoding/json"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// savedSpace has the saved rights of contexts that cannot move, by path. They are records, because
// they name what is hidden.
const savedSpace = "saved-rights"

// SavesRights is embedded in the controller of a kind that acts on what its patterns match, and must
// not change when a user leaves. Such a context has no author. It applies to what the user who saved
// it could configure then.
type SavesRights struct{}

func (SavesRights) savesRights() {}

// Signs reports whether a change of a context gives it the rights of the caller.
func Signs(kinds controller.Kinds, c *tree.Context) bool {
	_, saves := kinds[c.Schema.Kind].Controller.(interface{ savesRights() })
	return saves || Has(c.Schema)
}

// Saved are the rights of such a context. The zero value allows everything: it is for one that was saved
// by a user who could configure everything, or by an earlier release.
type Saved struct{ rights *access.Restriction }

// Allows reports whether the context applies to an entity.
func (s Saved) Allows(e access.Entity) bool {
	return s.rights == nil || s.rights.RightOn(e) >= model.RightConfigure
}

// ParseSaved reads a value of AllSaved. A damaged one allows nothing.
func ParseSaved(record string) Saved {
	if record == "" {
		return Saved{}
	}
	rights, err := access.ParseSnapshot([]byte(record))
	if err != nil {
		rights = &access.Restriction{}
	}
	return Saved{rights}
}

// ReadSaved returns the rights of the context at a path. After an error they allow nothing.
func ReadSaved(ctx context.Context, s *store.Store, path model.Path) (Saved, error) {
	record, _, err := s.Record(ctx, savedSpace, path.String())
	if err != nil {
		return Saved{&access.Restriction{}}, err
	}
	return ParseSaved(string(record)), nil
}

// AllSaved returns the records of all saved rights, by path.
func AllSaved(ctx context.Context, s *store.Store) (map[string]string, error) {
	all := map[string]string{}
	err := s.Records(ctx, savedSpace, "", func(path string, record []byte) error {
		all[path] = string(record)
		return nil
	})
	return all, err
}

// SaveRights has a proposal store its caller's rights in place of the earlier ones. setting holds the
// context's patterns, which have been validated.
func SaveRights(ctx context.Context, s *store.Store, p *controller.Proposal, setting string) error {
	before, err := ReadSaved(ctx, s, p.Path)
	if err != nil {
		return err
	}

	if isConfined(p) {
		if err := checkConfined(p, before, setting); err != nil {
			return err
		}
	}
	return ReplaceRights(p, before)
}

func isConfined(p *controller.Proposal) bool {
	return !p.Rights.Covers(p.By, model.Everything, model.RightConfigure)
}

// ReplaceRights is SaveRights for a controller that has checked what the change affects now.
func ReplaceRights(p *controller.Proposal, before Saved) error {
	if p.Op != controller.OpRemove && isConfined(p) {
		record, err := p.Rights.Snapshot(p.By).Encode()
		p.Also = append(p.Also, store.PutRecord{Space: savedSpace, Key: p.Path.String(), Value: record})
		return err
	}
	if before.rights != nil {
		p.Also = append(p.Also, store.DeleteRecord{Space: savedSpace, Key: p.Path.String()})
	}
	return nil
}

// checkConfined refuses a change that would take a context away from what its caller may not configure,
// and one that would apply to nothing that the caller sees it match.
func checkConfined(p *controller.Proposal, before Saved, setting string) error {
	decide := func(e access.Entity) access.Decision {
		return p.Rights.Decide(access.Question{Principal: p.By, Entity: e, Need: model.RightConfigure})
	}
	isBeyondCaller := func(e access.Entity) bool { return before.Allows(e) && !decide(e).Allowed }
	if p.At != nil && slices.ContainsFunc(matching(p.Tree, p.At.SettingNamed(setting).Text()), isBeyondCaller) {
		return &model.Error{Kind: model.KindDenied, Detail: "it applies to contexts that you may not configure", Remedy: "add another one, whose name comes first"}
	}
	if p.Op == controller.OpRemove {
		return nil
	}

	visible := slices.DeleteFunc(matching(p.Tree, p.After(setting).Text()), func(e access.Entity) bool { return !decide(e).Visible })
	if len(visible) > 0 && !slices.ContainsFunc(visible, func(e access.Entity) bool { return decide(e).Allowed }) {
		return model.Errorf(model.KindDenied, "it would apply only to what you may configure, and that is nothing in its %s", setting)
	}
	return nil
}

// matching returns the contexts with variables that a list of patterns matches.
func matching(in controller.View, list string) (found []access.Entity) {
	patterns, _ := controller.ParsePatterns("", list) // an invalid list applies to nothing
	for _, pattern := range patterns {
		in.Walk(pattern.Prefix(), pattern.MayMatchBelow, func(c *tree.Context) bool {
			if len(c.Schema.Variables) > 0 && pattern.Matches(c.Path) {
				found = append(found, access.Entity{Path: c.Path, Kind: c.Schema.Kind})
			}
			return true
		})
	}
	return found
}

// MoveSaved returns the changes with which the saved rights follow a move. They give each context a new
// revision, so that its observers read them again.
func (r *Remote) MoveSaved(ctx context.Context, m Move) (changes []store.Change, err error) {
	all, err := AllSaved(ctx, r.cfg.Store)
	for key, record := range all {
		var rights access.Restriction
		path, _ := model.ParsePath(key) // the root if it is damaged
		c, there := r.cfg.Tree.Lookup(path)
		if !there || !controller.Own(&c) || json.Unmarshal([]byte(record), &rights) != nil {
			continue
		}

		for _, way := range rights.Ways {
			for i := range way.Filters {
				m.filter(&way.Filters[i])
			}
		}
		if moved, tooLarge := rights.Encode(); tooLarge == nil && string(moved) != record {
			changes = append(changes, store.PutRecord{Space: savedSpace, Key: key, Value: moved}, store.Set{Target: controller.Target(&c), Schema: c.Schema})
		}
	}
	return changes, err
}
