package withdrawal

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// spacePurges has a record for each link that has had a purge. The key is the result of prefixOf.
const spacePurges = "link-purges"

// purge is the last purge of a link.
type purge struct {
	At      time.Time `json:"at"`
	Revoked bool      `json:"revoked,omitempty"` // the link was revoked by then, so the purge covered everything
}

func (s *Service) lastPurge(ctx context.Context, link model.ContextID) (p purge, found bool, err error) {
	value, found, err := s.cfg.Store.Record(ctx, spacePurges, s.prefixOf(link))
	if err != nil || !found {
		return p, false, err
	}
	return p, true, json.Unmarshal(value, &p)
}

// PurgedAll reports whether a link was purged after it was revoked.
func (s *Service) PurgedAll(ctx context.Context, link model.ContextID) bool {
	p, _, _ := s.lastPurge(ctx, link) // in doubt, the consumer only hides the data
	return p.Revoked
}

// Purge runs the function purge of a link.
func (s *Service) Purge(ctx context.Context, link *tree.Context, args controller.Arguments, by access.Principal) ([]model.Argument, error) {
	if links.RoleOf(link) != pki.RoleProvider {
		return nil, &model.Error{
			Kind: model.KindInvalid, Detail: "only the provider of a link can purge what it has withdrawn",
			Remedy: "run it at " + peerOf(link) + "; to delete this node's own copy of a site, use `banyan retire --delete-history`",
		}
	}

	s.granting.Lock()
	defer s.granting.Unlock()
	if err := s.storeGrants(ctx); err != nil { // the versions that the purge spares must be stored first
		return nil, err
	}
	summary, err := s.describePurge(ctx, link, by)
	if err != nil {
		return nil, err
	}

	confirmed := args[links.ParameterConfirm].Bool()
	if confirmed {
		if err := s.storePurge(ctx, link); err != nil {
			return nil, err
		}
		s.cfg.Log.Warn("what was withdrawn from a link is purged", "link", link.Path.Base(), "by", by.Chain.String())
		s.notify(link.Path.Base(), 0)
		s.cfg.Links().Settle(ctx) // a revoked link changes its refusal
	}
	return []model.Argument{{Name: "purged", Value: model.Bool(confirmed)}, {Name: "summary", Value: model.String(summary)}}, nil
}

// storePurge marks the former versions of a link's exports, in one commit with the purge itself.
func (s *Service) storePurge(ctx context.Context, link *tree.Context) error {
	prefix := s.prefixOf(link.ID)
	stored, err := s.storedGrants(ctx, prefix)
	if err != nil {
		return err
	}
	current, err := s.currentGrants(s.cfg.Tree, link)
	if err != nil {
		return err
	}

	value, _ := json.Marshal(purge{At: s.cfg.Now(), Revoked: isRevoked(link)}) // it has only a time and a flag
	changes := []store.Change{store.PutRecord{Space: spacePurges, Key: prefix, Value: value}}
	for key, g := range stored {
		if _, isCurrent := current[key]; !isCurrent && !g.Purged {
			g.Purged = true
			changes = append(changes, g.put(key))
		}
	}
	return commit(ctx, s.cfg.Commits, changes, len(changes))
}

// describePurge returns the summary that the user confirms.
func (s *Service) describePurge(ctx context.Context, link *tree.Context, by access.Principal) (string, error) {
	const rest = " This cannot be undone. Their stored reports stay."
	if isRevoked(link) {
		return fmt.Sprintf("%s and the nodes above it delete all history that they have copied over this link, when %[1]s next makes contact."+rest, peerOf(link)), nil
	}

	g, err := s.grantsOf(ctx, link, anyExport)
	if err != nil {
		return "", err
	}
	text := peerOf(link) + " and the nodes above it delete the history that they have copied of everything that this link no longer exports"
	if lost := s.lossOf(g.versions, g.current, link, by); !lost.empty() {
		text += ": " + lost.String() + ", and any removed devices that the exports no longer cover"
	}
	return text + "." + rest, nil
}

func isRevoked(link *tree.Context) bool { return link.SettingNamed(links.SettingRevoked).Bool() }

func peerOf(link *tree.Context) string { return link.SettingNamed(links.SettingPeerName).Text() }
