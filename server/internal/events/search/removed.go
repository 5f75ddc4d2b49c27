package search

import (
	"context"
	"strconv"

	"banyan/model"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/subjects"
	"banyan/store"
)

// Earlier releases showed the events of a removed device only to administrators, so its access rules may have
// been deleted with it. An upgraded node therefore stores the last change of its tree before the upgrade, and
// what was removed until then stays as it was.
const upgradeSpace, lastChangeKey = "upgrade", "removals-without-place"

// PlaceOf returns where the events of a context are shown that is not in the tree.
func (s *Searcher) PlaceOf(id model.ContextID) (subjects.Place, bool) {
	if tombstone, removed := s.Tree.Removed(id); !removed || tombstone.Change <= s.withoutPlace.Load() {
		return subjects.Place{}, false
	}
	return s.Subjects.LastPlace(id)
}

// findUpgrade sets withoutPlace. While the release before may run again, that is every change so far.
func (s *Searcher) findUpgrade(ctx context.Context) error {
	if !s.Releases.History().Predates(releases.Format7.String()) {
		return nil
	}
	stored, _, err := s.Store.Record(ctx, upgradeSpace, lastChangeKey)
	if change, invalid := strconv.ParseUint(string(stored), 10, 64); err != nil || invalid == nil {
		s.withoutPlace.Store(change)
		return err
	}

	s.withoutPlace.Store(s.Tree.ChangeHead())
	if !s.Releases.AllRun(releases.Format7) {
		return nil
	}
	record := store.PutRecord{Space: upgradeSpace, Key: lastChangeKey, Value: strconv.AppendUint(nil, s.withoutPlace.Load(), 10)}
	if _, err := s.Commits.Do(ctx, store.Commit{Changes: []store.Change{record}}); err != nil {
		s.Log.Warn("the events of devices that are removed before the next start will be only for administrators", "error", err)
	}
	return nil
}
