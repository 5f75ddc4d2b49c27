package withdrawal

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/federation/links"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

const askedAtOnce = 32 // mounts

// mountState is the state of the checks of one mount.
type mountState struct {
	*links.Mount
	// The state of the mount at its last round.
	losses     uint64
	revocation State
	notice     peering.Notice

	due        time.Time              // when the next round is due, if that state does not change
	unanswered map[model.NodeID]Entry // one for each owner that could not be reached
	failed     bool                   // the provider is not asked again in this round
}

// Round is one pass through the stores, for the mounts that may have lost something.
type Round struct {
	service    *Service
	mounts     map[model.Path]*mountState
	tombstones []tree.Tombstone // below the mounts, when the round began

	// These index the latest tombstone by path and by ID. They are lazy, since few rounds need them.
	byPath func() map[model.Path]*tree.Tombstone
	byID   func() map[model.ContextID]*tree.Tombstone
}

// latestBy returns a function that indexes tombstones when it is first called.
func latestBy[K comparable](tombstones []tree.Tombstone, key func(*tree.Tombstone) K) func() map[K]*tree.Tombstone {
	return sync.OnceValue(func() map[K]*tree.Tombstone {
		latest := make(map[K]*tree.Tombstone, len(tombstones))
		for i := range tombstones {
			latest[key(&tombstones[i])] = &tombstones[i]
		}
		return latest
	})
}

// Paths returns the mount points.
func (r *Round) Paths() []model.Path { return slices.Collect(maps.Keys(r.mounts)) }

// MountOf returns the round's mount that contains a path, or nil.
func (r *Round) MountOf(path model.Path) *links.Mount {
	for ; !path.IsRoot(); path = path.Parent() {
		if p := r.mounts[path]; p != nil {
			return p.Mount
		}
	}
	return nil
}

// runRound checks all stores for the mounts that have changed or are due.
func (s *Service) runRound(ctx context.Context) (err error) {
	current := map[*links.Mount]*mountState{}
	var probes errgroup.Group
	probes.SetLimit(askedAtOnce)
	for _, m := range s.cfg.Links().AllMounts() {
		p := s.mounts[m]
		if p == nil {
			p = &mountState{Mount: m}
		}
		current[m] = p
		if len(p.unanswered) > 0 {
			probes.Go(func() error { s.probe(ctx, p); return nil })
		}
	}
	_ = probes.Wait() // none fails
	s.mounts = current

	round := &Round{service: s, mounts: map[model.Path]*mountState{}}
	changed := map[*links.Mount]int{}
	for m, p := range current {
		next := mountState{Mount: m, losses: m.Losses(), revocation: s.revocationOf(m), notice: m.Notice()}
		if next.revocation != p.revocation { // this includes a new mount
			changed[m] = 0
		} else if next.notice != p.notice {
			changed[m] = next.notice.Relays()
		}

		if _, hasChanged := changed[m]; hasChanged || next.losses != p.losses || time.Now().After(p.due) {
			next.due = time.Now().Add(recheckEvery)
			next.unanswered = map[model.NodeID]Entry{}
			*p, round.mounts[m.Path] = next, p
		}
	}
	s.propagate(ctx, changed)
	if len(round.mounts) == 0 {
		return nil
	}

	round.tombstones = s.cfg.Tree.Tombstones(func(path model.Path) bool { return round.MountOf(path) != nil })
	round.byPath = latestBy(round.tombstones, func(t *tree.Tombstone) model.Path { return t.Path })
	round.byID = latestBy(round.tombstones, func(t *tree.Tombstone) model.ContextID { return t.ID })
	for _, store := range s.stores {
		err = errors.Join(err, store(ctx, round))
	}
	if err != nil {
		for _, p := range round.mounts {
			p.due = time.Time{}
		}
	}
	return err
}

// probe makes a mount due once an owner that could not be reached answers.
func (s *Service) probe(ctx context.Context, p *mountState) {
	answer, err := s.ask(ctx, p.Mount, slices.Collect(maps.Values(p.unanswered)), 0)
	if err == nil && slices.ContainsFunc(answer.verdicts, func(v Verdict) bool { return v.State != Undecided }) {
		p.due = time.Time{}
	}
}

// Judge returns a verdict for each item. It is Undecided for those outside the round's mounts.
func Judge[T any](ctx context.Context, r *Round, items []T, entryOf func(T) Entry) []Verdict {
	verdicts := make([]Verdict, len(items))
	entryAt := func(i int) Entry {
		e := entryOf(items[i])
		if e.Context.IsZero() && r.MountOf(e.Path) != nil {
			e.Context = r.contextAt(e.Path)
		}
		return e
	}

	indexes := map[*links.Mount][]int{} // indexes of the items to ask about; their entries are much larger
	for i := range items {
		e := entryAt(i)
		m := r.MountOf(e.Path)
		if m == nil {
			continue
		}

		isRevoked := r.mounts[m.Path].revocation != Unchanged
		switch {
		case isMirrored(r.service.cfg.Tree, &e):
			verdicts[i].State = Covered
		case e.Context.IsZero() && e.Withheld == 0 && !isRevoked: // without an ID, a move can look like a withdrawal
			verdicts[i].State = Unchanged
		default:
			indexes[m] = append(indexes[m], i)
		}
	}

	var asking errgroup.Group
	asking.SetLimit(askedAtOnce)
	for m, candidates := range indexes {
		entries, asked := make([]Entry, 0, len(candidates)), candidates[:0]
		for _, i := range candidates {
			if e := entryAt(i); r.MountOf(e.Path) == m { // otherwise it has just moved, and stays undecided
				entries = append(entries, e)
				asked = append(asked, i)
			}
		}
		asking.Go(func() error {
			p := r.mounts[m.Path]
			for n, v := range r.service.judgeMount(ctx, p, entries) {
				verdicts[asked[n]] = v
				if v.Withdrawn() && entries[n].Withheld == 0 {
					p.due = time.Time{} // run another round, for data that was being stored meanwhile
				}
			}
			return nil
		})
	}
	_ = asking.Wait() // none fails
	return verdicts
}

// Locate returns the current path and ID of a context that was last seen at a path. The context or
// its whole site may have moved. If the ID is zero or unknown, and the path is below a mount, it
// returns the context that is there or was there last.
func (r *Round) Locate(path model.Path, id model.ContextID) (model.Path, model.ContextID) {
	paths := r.service.cfg.Tree.ByID(id)
	switch {
	case slices.Contains(paths, path):
		return path, id
	case len(paths) > 0:
		return paths[0], id
	case r.byID()[id] != nil:
		return r.byID()[id].Path, id
	case r.MountOf(path) != nil:
		return path, cmp.Or(r.contextAt(path), id)
	}
	return path, id
}

// contextAt returns the context that is at a path or was there last, or zero.
func (r *Round) contextAt(path model.Path) model.ContextID {
	if c, exists := r.service.cfg.Tree.Lookup(path); exists {
		return c.ID
	}
	if tombstone := r.byPath()[path]; tombstone != nil {
		return tombstone.ID
	}
	return model.ContextID{}
}

// judgeMount asks the provider of one mount for the verdicts on some entries.
func (s *Service) judgeMount(ctx context.Context, p *mountState, entries []Entry) []Verdict {
	verdicts := make([]Verdict, len(entries))

	// The first request is small, since its answer mostly settles all that the provider owns.
	size, changed := 1, true
	for next := 0; next < len(entries) && !p.failed; size = maxEntries {
		var page []Entry
		var indexes []int
		for ; next < len(entries) && len(page) < size; next++ {
			if e := entries[next]; changed || e.Context.Node != p.Peer() || e.Withheld != 0 {
				page = append(page, e)
				indexes = append(indexes, next)
			} else {
				verdicts[next].State = Unchanged
			}
		}
		if len(page) == 0 {
			break
		}

		answer, err := s.ask(ctx, p.Mount, page, 0)
		if err != nil {
			p.failed = true
			p.unanswered = map[model.NodeID]Entry{p.Peer(): {Path: p.Path}}
			break
		}
		changed = answer.exportsChanged
		for n, v := range answer.verdicts {
			if v.State == Undecided && len(p.unanswered) < maxEntries {
				p.unanswered[page[n].Context.Node] = page[n]
			}
			if v.State == Unchanged && s.isEventOfMirrored(&page[n]) {
				v.State = Covered
			}
			verdicts[indexes[n]] = v
		}
	}
	return verdicts
}

// isEventOfMirrored reports whether an entry is an event of a context in the tree. Schemas do not list
// events, so with a provider of an earlier release this is the only sign that it is exported again.
func (s *Service) isEventOfMirrored(e *Entry) bool {
	return e.Sort == model.EntryEvent && isMirrored(s.cfg.Tree, &Entry{Path: e.Path, Kind: e.Kind})
}

// isMirrored reports whether the tree has an entry at its path.
func isMirrored(t *tree.Tree, e *Entry) bool {
	c, exists := t.Lookup(e.Path)
	if !exists {
		return false
	}
	return (e.Kind == "" || e.Kind == c.Schema.Kind) && hasName(c.Schema, e)
}

func hasName(s *model.Schema, e *Entry) bool {
	switch e.Sort {
	case model.EntryVariable:
		return s.VariableIndex(e.Name) >= 0
	case model.EntrySetting:
		return s.SettingIndex(e.Name) >= 0
	}
	return e.Name == ""
}
