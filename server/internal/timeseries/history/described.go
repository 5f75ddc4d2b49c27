package history

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/federation/withdrawal"
	"banyan/store"
	"banyan/tree"
)

// spaceOwners has a record for each node whose history is copied, by its ID. A tombstone has no label
// and no tags, and a site may be retired on a tier below, so they are stored while it is there.
const spaceOwners = "history-owners"

// ownerRecord is what a node and its contexts were called.
type ownerRecord struct {
	Name     string         `json:"name"`
	Contexts []namedContext `json:"contexts,omitempty"` // those that exist first
}

// namedContext is a context that has tags, or a label and no device above it.
type namedContext struct {
	ID    model.ContextID `json:"id"`
	Path  model.Path      `json:"path"`
	Kind  string          `json:"kind"`
	Label string          `json:"label,omitempty"`
	Tags  model.Tags      `json:"tags,omitempty"`

	Withheld withdrawal.Distance `json:"withheld,omitempty"`
}

type ownerRecords struct {
	mu   sync.Mutex // held while the records are changed
	head uint64     // of the tree when they were last saved
}

func (h *History) loadOwners(ctx context.Context) (map[model.NodeID]*ownerRecord, error) {
	all := map[model.NodeID]*ownerRecord{}
	return all, h.cfg.Store.Records(ctx, spaceOwners, "", func(key string, value []byte) error {
		record := &ownerRecord{}
		if node, err := model.ParseNodeID(key); err == nil && json.Unmarshal(value, record) == nil {
			all[node] = record
		}
		return nil
	})
}

// encode leaves out the last contexts if they do not all fit. Queries by tag then say that they are incomplete.
func (r *ownerRecord) encode() []byte {
	for contexts := r.Contexts; ; contexts = contexts[:len(contexts)*9/10] {
		if value, _ := json.Marshal(ownerRecord{r.Name, contexts}); len(value) <= store.MaxRecordBytes { // it has only texts
			return value
		}
	}
}

func (h *History) saveOwners(ctx context.Context) error {
	h.owners.mu.Lock()
	defer h.owners.mu.Unlock()
	head := h.cfg.Tree.ChangeHead()
	if len(*h.copies.Load()) == 0 || head == h.owners.head {
		return nil
	}
	stored, err := h.loadOwners(ctx)
	if err != nil {
		return err
	}

	for node, record := range h.currentOwners() {
		old := cmp.Or(stored[node], &ownerRecord{})
		for _, c := range old.Contexts {
			if len(h.cfg.Tree.ByID(c.ID)) == 0 { // a removed device has a copy too
				record.Contexts = append(record.Contexts, c)
			}
		}
		if !bytes.Equal(record.encode(), old.encode()) {
			if err := h.putOwner(ctx, node, record); err != nil {
				return err
			}
		}
	}
	h.owners.head = head
	return nil
}

func (h *History) putOwner(ctx context.Context, node model.NodeID, record *ownerRecord) error {
	put := store.PutRecord{Space: spaceOwners, Key: node.String(), Value: record.encode()}
	_, err := h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{put}})
	return err
}

// currentOwners describes the mounted nodes that a history-copy reaches.
func (h *History) currentOwners() map[model.NodeID]*ownerRecord {
	rules, found := *h.copies.Load(), map[model.NodeID]*ownerRecord{}
	reached := func(path model.Path) bool {
		return slices.ContainsFunc(rules, func(r copyRule) bool { return r.reaches(path) })
	}
	var device model.Path // a walk visits its parts directly after it
	h.cfg.Tree.Walk(model.Root, reached, func(c *tree.Context) bool {
		kind := c.Schema.Kind
		if controller.Own(c) || !hasPast(kind) {
			return true
		}
		owner := h.Owner(c)
		if found[owner.Node] == nil {
			found[owner.Node] = &ownerRecord{Name: owner.Name}
		}

		isPart := !device.IsRoot() && device.Contains(c.Path)
		isDevice := !isPart && len(c.Schema.Variables) > 0 && kind != controller.KindDevices
		if isDevice {
			device = c.Path
		}
		if tags := proto.TagsOf(c.Extra); len(tags) > 0 || isDevice && c.Label != "" {
			found[owner.Node].Contexts = append(found[owner.Node].Contexts, namedContext{c.ID, c.Path, kind, c.Label, tags, 0})
		}
		return true
	})

	for _, record := range found {
		slices.SortFunc(record.Contexts, func(a, b namedContext) int { return a.Path.Compare(b.Path) })
	}
	return found
}

// describeFromOwners gives orphans the names, labels and tags that they had.
func (h *History) describeFromOwners(ctx context.Context, orphans []Removed) error {
	if len(orphans) == 0 {
		return nil
	}
	owners, err := h.loadOwners(ctx)
	type place struct {
		owner model.NodeID
		path  model.Path
	}
	own, passed := map[model.ContextID]namedContext{}, map[place]formerAncestor{}
	for node, record := range owners {
		for _, c := range slices.Backward(record.Contexts) {
			if c.Withheld != 0 {
				continue
			}
			if own[c.ID] = c; c.Kind == controller.KindNode { // its tags are those of its root
				c.Path = c.Path.Parent()
			}
			passed[place{node, c.Path}] = formerAncestor{c.Path.String(), c.Kind, c.Tags}
		}
	}

	for i := range orphans {
		r := &orphans[i]
		c := r.Context
		if i > 0 && c == orphans[i-1].Context {
			r.Above = orphans[i-1].Above
			continue
		}

		describe(c, own[c.ID].Label, own[c.ID].Tags)
		for above := c.Path.Parent(); !above.IsRoot(); above = above.Parent() {
			if a := passed[place{c.ID.Node, above}]; len(a.Tags) > 0 {
				r.Above = a.appendTo(r.Above, model.Root, c.Path)
			}
		}
		slices.Reverse(r.Above)
		for j, hop := range c.Route {
			if record := owners[hop.Node]; record != nil {
				c.Route[j].Name = record.Name
			}
		}
	}
	return err
}

// moveNames gives stored contexts a mount's new path, also those that are no longer in the tree.
func (h *History) moveNames(ctx context.Context, move *references.Move) error {
	h.owners.mu.Lock()
	defer h.owners.mu.Unlock()
	owners, err := h.loadOwners(ctx)
	for node, record := range owners {
		changed := false
		for i, c := range record.Contexts {
			if path, moves := move.NewPath(c.Path); moves {
				record.Contexts[i].Path, changed = path, true
			}
		}
		if changed {
			err = cmp.Or(err, h.putOwner(ctx, node, record))
		}
	}
	return err
}

// reviseNames lets a function change the stored contexts in place. Those that it zeroes are deleted.
func (h *History) reviseNames(ctx context.Context, revise func([]namedContext)) error {
	h.owners.mu.Lock()
	defer h.owners.mu.Unlock()
	owners, err := h.loadOwners(ctx)
	if err != nil {
		return err
	}

	nodes := slices.Collect(maps.Keys(owners))
	var all []namedContext
	for _, node := range nodes {
		all = append(all, owners[node].Contexts...)
	}
	revise(all)

	for _, node := range nodes {
		old := owners[node]
		record := &ownerRecord{Name: old.Name, Contexts: slices.Clone(all[:len(old.Contexts)])}
		all = all[len(old.Contexts):]
		record.Contexts = slices.DeleteFunc(record.Contexts, func(c namedContext) bool { return c.ID.IsZero() })
		if bytes.Equal(record.encode(), old.encode()) {
			continue
		}
		if err := h.putOwner(ctx, node, record); err != nil {
			return err
		}
		h.orphans.stale.Store(true)
	}
	return nil
}

// followNames hides the labels and tags of withheld contexts, and deletes those of purged ones.
func (h *History) followNames(ctx context.Context, round *withdrawal.Round) error {
	return h.reviseNames(ctx, func(all []namedContext) {
		verdicts := withdrawal.Judge(ctx, round, all, func(c namedContext) withdrawal.Entry {
			return withdrawal.Entry{Path: c.Path, Context: c.ID, Kind: c.Kind, Withheld: c.Withheld}
		})
		for i, v := range verdicts {
			all[i].Withheld = v.After(all[i].Withheld)
			if v.State == withdrawal.Purged {
				all[i] = namedContext{}
			}
		}
	})
}
