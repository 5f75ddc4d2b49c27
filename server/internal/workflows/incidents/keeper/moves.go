package keeper

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
	"banyan/tree"
)

// moves holds the new paths of contexts and sites, by their old paths.
type moves map[model.Path]move

type move struct {
	to model.Path
	// The move applies only to paths that were stored before this change number. Later ones refer to
	// whatever is at the old path now.
	change uint64
}

// applyMoves updates the paths that incidents quote after contexts have moved. Otherwise an access
// rule that has moved with a device would no longer hide its entries, and a step would act on
// whatever takes the device's path.
func (k *Keeper) applyMoves(ctx context.Context) error {
	own := k.Index.Snapshot().Own
	if len(own) == 0 {
		k.removals = removals{cursor: tree.Cursor{Seen: k.Tree.ChangeHead()}}
		return nil
	}

	tombstones, tenantMoves, after := k.removals.next(k.Tree)
	moved := k.movesIn(tombstones)
	for i := 0; i < len(own) && (len(moved) > 0 || tenantMoves); i++ {
		for changes := range slices.Chunk(k.relocated(own[i], moved), commitChanges) {
			if _, err := k.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
				return err
			}
		}
	}
	k.removals = after
	k.removals.watchQuotes(k.Tree, k.Index.Snapshot())
	return nil
}

// movesIn finds the removed contexts that still exist elsewhere.
func (k *Keeper) movesIn(removed []tree.Tombstone) moves {
	moved := moves{}
	for i := range removed {
		tombstone := &removed[i]
		paths := k.Tree.ByID(tombstone.ID)
		if len(paths) != 1 || paths[0] == tombstone.Path {
			continue
		}

		m := move{paths[0], math.MaxUint64}
		if k.removals.cursor.Seen == 0 { // after a start, the tree also reports old moves
			m.change = tombstone.Change
		}
		moved[tombstone.Path] = m
		if c, exists := k.Tree.Lookup(m.to); exists && (c.Schema.Kind == controller.KindNode || c.Schema.Kind == access.KindIncidents) {
			moved[tombstone.Path.Parent()] = move{m.to.Parent(), m.change} // the mount point is not a context
		}
	}
	return moved
}

// translate returns the current form of a path that was stored at a change number.
func (m moves) translate(path model.Path, change uint64) model.Path {
	for at := path; !at.IsRoot(); at = at.Parent() {
		if found, moved := m[at]; moved && change < found.change {
			rest, _ := at.Below(path)
			if joined, err := found.to.Join(rest); err == nil {
				return joined
			}
		}
	}
	return path
}

// relocated returns the changes that update an incident's paths. The texts of its entries stay as
// they were written.
func (k *Keeper) relocated(in *index.Stored, moved moves) (changes []store.Change) {
	record := in.Record
	for _, stored := range in.Entries {
		c, about, readable := aboutEntry(k.Tree, in, stored)
		if !readable {
			continue
		}

		e, changed := *stored, false
		relocate(&e, &about, func(old model.Path) model.Path {
			now, _ := isolation.Moving(k.Tree, moved.translate(old, c.Change))
			changed = changed || now != old
			return now
		})
		if !changed {
			continue
		}

		changes = append(changes, store.Set{Target: controller.Target(&c), Settings: settingsOf(&e, about)})
		if e.Kind == timeline.KindOpened { // it has the same quotes as the record, whose own change number is of no use
			record.About.Quotes = about.Quotes
			changes = append(changes, store.Set{Target: controller.Target(&in.Context), Expected: in.Context.Version, Settings: settingsOf(&record, record.About)})
		}
	}
	return changes
}

// aboutEntry returns the context of an entry, and what it quotes.
func aboutEntry(t *tree.Tree, in *index.Stored, e *timeline.Entry) (c tree.Context, about subjects.About, readable bool) {
	path, _ := in.Context.Path.Child(e.ID)
	c, exists := t.Lookup(path)
	readable = exists && json.Unmarshal([]byte(c.SettingNamed(subjects.SettingAbout).Text()), &about) == nil
	return c, about, readable
}

func relocate(e *timeline.Entry, about *subjects.About, to func(model.Path) model.Path) {
	for i, quote := range about.Quotes {
		about.Quotes[i] = quote.Mapped(to)
		if e.Kind == timeline.KindOffer && quote.Name != "" {
			e.Value = strings.Replace(e.Value, quote.Path.String(), about.Quotes[i].Path.String(), 1)
		}
	}

	if e.Alert != nil {
		a := *e.Alert
		a.Quote, a.Site = a.Quote.Mapped(to), to(a.Site)
		e.Alert = &a
	}
}
