package withdrawal

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const (
	// spaceGrants has a record for each version of each export of a link. The key is the result of
	// prefixOf followed by a hash.
	spaceGrants = "export-versions"
	// maxFormer is how many former versions are stored for a link. A consumer that misses more
	// changes than that goes on showing what only the oldest had.
	maxFormer    = 100
	grantsAtOnce = 8 // in one commit
)

// grant is one version of an export.
type grant struct {
	Export  access.Export `json:"export"`
	Root    model.Path    `json:"root"`
	Default bool          `json:"default,omitempty"` // a mount that names no export gets it

	// These are not part of the hash.
	Since    time.Time `json:"since,omitzero"`
	Replaced bool      `json:"replaced,omitempty"` // it has ceased to be current at some time
	Purged   bool      `json:"purged,omitempty"`   // it has not been current since before the link's last purge
}

func (g *grant) compile() (view, error) {
	selection, err := access.NewSelection(g.Export, access.Areas{})
	return view{root: g.Root, Selection: selection, patterns: g.Export.Paths, hidesNames: len(g.Export.Hide) > 0, replaced: g.Replaced}, err
}

func (g *grant) put(key string) store.Change {
	value, _ := json.Marshal(g) // it was encoded for its key
	return store.PutRecord{Space: spaceGrants, Key: key, Value: value}
}

// prefixOf returns the key prefix of a link's records. It changes with a restore, because a restore
// may bring back an export that was widened later, and that is not a withdrawal.
func (s *Service) prefixOf(link model.ContextID) string {
	restore := ""
	if all := s.cfg.Store.Restores(); len(all) > 0 {
		restore = all[len(all)-1].ID.String()
	}
	return link.String() + " " + restore + " "
}

// providerLinks returns the links over which this node exports.
func providerLinks(in controller.View) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(in, controller.LinksPath), func(link tree.Context) bool {
		return link.Schema.Kind != controller.KindLink || links.RoleOf(&link) != pki.RoleProvider
	})
}

// currentGrants returns the exports of a link, by the keys of their records.
func (s *Service) currentGrants(in controller.View, link *tree.Context) (map[string]grant, error) {
	found := map[string]grant{}
	unnamed, _ := links.ExportFor(in, link.Path.Base(), "")
	for _, c := range links.ExportsOf(in, link.Path.Base()) {
		export, root, err := links.ReadExport(c.Path.Base(), c.SettingNamed)
		if err != nil {
			return nil, model.Errorf(model.KindUnavailable, "an export cannot be used now")
		}
		export.Right = model.RightView // it has no bearing on what is sent
		g := grant{Export: export, Root: root, Default: c.ID == unnamed.ID}
		text, err := json.Marshal(g)
		if err != nil {
			return nil, err
		}
		found[fmt.Sprintf("%s%x", s.prefixOf(link.ID), sha256.Sum256(text))] = g
	}
	return found, nil
}

func (s *Service) storedGrants(ctx context.Context, prefix string) (map[string]grant, error) {
	found := map[string]grant{}
	return found, s.cfg.Store.Records(ctx, spaceGrants, prefix, func(key string, value []byte) error {
		var g grant
		err := json.Unmarshal(value, &g)
		found[key] = g
		return err
	})
}

// grantsOf compiles the current exports of a link, and all versions of those that isAsked selects.
func (s *Service) grantsOf(ctx context.Context, link *tree.Context, isAsked func(*grant) bool) (*grantHistory, error) {
	// Read the purge first. Otherwise a new purge could be paired with an incomplete list of versions.
	_, purged, err := s.lastPurge(ctx, link.ID)
	if err != nil {
		return nil, err
	}
	all, err := s.storedGrants(ctx, s.prefixOf(link.ID))
	if err != nil {
		return nil, err
	}
	current, err := s.currentGrants(s.cfg.Tree, link)
	if err != nil {
		return nil, err
	}
	for key, g := range current {
		g.Replaced = all[key].Replaced
		all[key] = g
	}

	found := &grantHistory{self: s.cfg.ID, purged: purged}
	for key, g := range all {
		v, err := g.compile()
		if err != nil {
			return nil, err
		}
		_, isCurrent := current[key]
		if isCurrent {
			found.current = append(found.current, v)
		}
		if !g.Purged {
			found.sincePurge = append(found.sincePurge, v)
		}
		if isAsked(&g) {
			found.versions = append(found.versions, v)
			found.changed = found.changed || !isCurrent
		}
	}
	return found, nil
}

func anyExport(*grant) bool { return true }

// runGrants stores the versions of the exports whenever they change, until ctx ends.
func (s *Service) runGrants(ctx context.Context) error {
	for retry := (<-chan time.Time)(nil); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-s.changed:
		case <-retry:
		}
		s.granting.Lock()
		err := s.storeGrants(ctx)
		s.granting.Unlock()
		if err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("the versions of the exports cannot be stored; retrying", "error", err)
			retry = time.After(time.Minute)
		}
	}
}

// storeGrants brings the versions up to date, deletes the records of removed links, and notifies the
// consumers whose exports have changed. The caller holds granting.
func (s *Service) storeGrants(ctx context.Context) error {
	stored, err := s.storedGrants(ctx, "")
	if err != nil {
		return err
	}

	var changes []store.Change
	prefixes, announced := map[string]bool{}, map[model.ContextID]string{}
	var changed []string
	for _, link := range providerLinks(s.cfg.Tree) {
		prefix := s.prefixOf(link.ID)
		prefixes[prefix] = true
		own := maps.Clone(stored)
		maps.DeleteFunc(own, func(key string, _ grant) bool { return !strings.HasPrefix(key, prefix) })
		maps.DeleteFunc(stored, func(key string, _ grant) bool { return strings.HasPrefix(key, prefix) })

		current, err := s.currentGrants(s.cfg.Tree, &link)
		if err != nil {
			continue // package links reports an export that cannot be used
		}
		changes = append(changes, s.updateVersions(prefix, own, current)...)

		announced[link.ID] = strings.Join(slices.Sorted(maps.Keys(current)), "")
		if before, known := s.announced[link.ID]; before != announced[link.ID] || !known {
			if known || s.everChanged(ctx, link.ID, own) {
				changed = append(changed, link.Path.Base())
			}
		}
	}
	for key := range stored {
		changes = append(changes, store.DeleteRecord{Space: spaceGrants, Key: key})
	}
	err = s.cfg.Store.Records(ctx, spacePurges, "", func(prefix string, _ []byte) error {
		if !prefixes[prefix] {
			changes = append(changes, store.DeleteRecord{Space: spacePurges, Key: prefix})
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := commit(ctx, s.cfg.Commits, changes, grantsAtOnce); err != nil {
		return err
	}

	s.announced = announced
	for _, link := range changed {
		s.notify(link, 0)
	}
	return nil
}

// everChanged reports whether a link has had a change or a purge, which its consumer may have missed.
func (s *Service) everChanged(ctx context.Context, link model.ContextID, versions map[string]grant) bool {
	_, purged, err := s.lastPurge(ctx, link)
	return purged || err != nil || slices.ContainsFunc(slices.Collect(maps.Values(versions)), func(g grant) bool { return g.Replaced })
}

// updateVersions updates the stored versions of one link in memory, and returns the changes that store them.
func (s *Service) updateVersions(prefix string, stored, current map[string]grant) (changes []store.Change) {
	for key, g := range current {
		if old, known := stored[key]; !known || old.Purged {
			g.Since, g.Replaced = s.cfg.Now(), old.Replaced
			stored[key] = g
			changes = append(changes, g.put(key))
		}
	}

	former := slices.DeleteFunc(slices.Collect(maps.Keys(stored)), func(key string) bool {
		_, isCurrent := current[key]
		return isCurrent
	})
	// Purged versions are dropped first. Without the others, a purge would seem to cover more than it did.
	rank := map[bool]int{true: 1}
	slices.SortFunc(former, func(a, b string) int {
		return cmp.Or(rank[stored[a].Purged]-rank[stored[b].Purged], stored[b].Since.Compare(stored[a].Since))
	})
	for i, key := range former {
		switch g := stored[key]; {
		case i >= maxFormer && !g.Purged:
			changes = append(changes, store.DeleteRecord{Space: spacePurges, Key: prefix}, store.DeleteRecord{Space: spaceGrants, Key: key})
		case i >= maxFormer:
			changes = append(changes, store.DeleteRecord{Space: spaceGrants, Key: key})
		case !g.Replaced:
			g.Replaced = true
			stored[key] = g
			changes = append(changes, g.put(key))
		}
	}
	return changes
}
