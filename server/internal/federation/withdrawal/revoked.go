package withdrawal

import (
	"context"

	"banyan/model"
	"banyan/server/internal/federation/links"
)

// notePurged is the note of a revoked mount whose provider has also confirmed a purge.
const notePurged = "purged"

// noteRevocations stores which mounts were revoked, until they are connected again or removed.
func (s *Service) noteRevocations(ctx context.Context) error {
	changed := map[string]Hold{}
	for key := range s.revoked.All {
		if id, _ := model.ParseContextID(key); len(s.cfg.Tree.ByID(id)) == 0 {
			changed[key] = Hold{}
		}
	}
	for _, m := range s.cfg.Links().AllMounts() {
		switch key := m.ID.String(); s.revocationOf(m) {
		case Purged:
			changed[key] = Hold{1, notePurged}
		case Withheld:
			changed[key] = Hold{Distance: 1}
		default:
			changed[key] = Hold{}
		}
	}
	return s.revoked.Update(ctx, s.cfg.Commits, changed)
}

// revocationOf returns Withheld or Purged if the provider has revoked the link of a mount, and
// otherwise Unchanged.
func (s *Service) revocationOf(m *links.Mount) State {
	stored := s.revoked.Of(m.ID.String())
	if !m.Revoked() && m.Losses() > 0 { // its first session counts as a loss
		stored = Hold{}
	}

	switch {
	case m.PurgeConfirmed() || stored.Note == notePurged:
		return Purged
	case m.Revoked() || stored.Distance != 0:
		return Withheld
	}
	return Unchanged
}
