package withdrawal

import (
	"context"
	"errors"
	"strings"

	"banyan/model"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// maxWithdrawn limits how many withdrawn contexts are remembered.
const maxWithdrawn = 500_000

// Withdrawn reports whether a context that is not in the tree was withdrawn, rather than removed.
func (s *Service) Withdrawn(id model.ContextID) bool {
	return s.withdrawn.Of(id.String()).Distance != 0
}

// checkTombstones is the Store for the mirrors' tombstones. It erases those that were withdrawn, and
// records their contexts, so that searches hide their events.
func (s *Service) checkTombstones(ctx context.Context, round *Round) error {
	changed := s.returnedContexts(ctx, round)
	verdicts := Judge(ctx, round, round.tombstones, func(t tree.Tombstone) Entry {
		return Entry{Path: t.Path, Context: t.ID, Kind: t.Kind, Withheld: s.withdrawn.Of(t.ID.String()).Distance}
	})

	erased := map[*links.Mount]map[uint64]bool{}
	free, forgotten := maxWithdrawn-s.withdrawn.Len(), 0
	for i, tombstone := range round.tombstones {
		if !verdicts[i].Withdrawn() {
			continue
		}
		if m := round.MountOf(tombstone.Path); !tombstone.Withdrawn { // the others are not stored, and soon expire
			if erased[m] == nil {
				erased[m] = map[uint64]bool{}
			}
			erased[m][tombstone.Change] = true
		}

		key := tombstone.ID.String()
		hold := s.withdrawn.Of(key)
		switch {
		case tombstone.ID.Node == s.cfg.ID || len(s.cfg.Tree.ByID(tombstone.ID)) > 0:
			continue
		case hold.Distance == 0 && free <= 0:
			forgotten++
			continue
		case hold.Distance == 0:
			free--
		}
		hold.Distance = verdicts[i].After(hold.Distance)
		if verdicts[i].State == Purged {
			hold.Note = ""
		} else if !tombstone.Withdrawn { // it will not come back into the tree, so it has to be asked about
			hold.Note = tombstone.Path.String() + " " + tombstone.Kind
		}
		changed[key] = hold
	}
	if forgotten > 0 {
		s.cfg.Log.Warn("administrators can still read the events of some withdrawn contexts", "contexts", forgotten, "limit", maxWithdrawn)
	}

	// The tombstones are this store's only trace of what it has to hide, so they are erased last.
	err := s.withdrawn.Update(ctx, s.cfg.Commits, changed)
	if err != nil {
		return err
	}
	for m, numbers := range erased {
		err = errors.Join(err, m.File().EraseTombstones(numbers, s.cfg.Tree.WithdrawTombstones(numbers)))
	}
	return err
}

// returnedContexts lifts the holds of the contexts that are exported again, and forgets the paths of
// those that were purged.
func (s *Service) returnedContexts(ctx context.Context, round *Round) map[string]Hold {
	changed := map[string]Hold{}
	var removed []Entry
	for key, hold := range s.withdrawn.All {
		id, _ := model.ParseContextID(key)
		text, kind, _ := strings.Cut(hold.Note, " ")
		if len(s.cfg.Tree.ByID(id)) > 0 {
			changed[key] = Hold{}
		} else if path, err := model.ParsePath(text); err == nil {
			removed = append(removed, Entry{Path: path, Context: id, Kind: kind, Withheld: hold.Distance})
		}
	}

	for i, v := range Judge(ctx, round, removed, func(e Entry) Entry { return e }) {
		switch e := &removed[i]; v.State {
		case Covered:
			changed[e.Context.String()] = Hold{}
		case Purged:
			changed[e.Context.String()] = Hold{Distance: e.Withheld}
		default:
		}
	}
	return changed
}
