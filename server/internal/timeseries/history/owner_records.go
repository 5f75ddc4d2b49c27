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

// spaceOwners has a record for each node whose history is copied, by its ID. The record keeps the
// labels and tags of the node's contexts. They must be stored while the node is still mounted, because
// a tombstone has neither, and a site may be retired by a lower tier without notice.
const spaceOwners = "history-owners"

// ownerRecord holds the name of a node, and the labels and tags of its contexts.
type ownerRecord struct {
	Name     string         `json:"name"`
	Contexts []namedContext `json:"contexts,omitempty"` // the existing ones come first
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

// ownerRecords is the state of the records in spaceOwners.
type ownerRecords struct {
	mu   sync.Mutex // held while the records are changed
	head uint64     // the tree's change number when they were last saved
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

// encode returns the record as JSON. It drops the last contexts if they do not all fit, and queries
// by tag then report that they are incomplete.
func (r *ownerRecord) encode() []byte {
	for contexts := r.Contexts; ; contexts = contexts[:len(contexts)*9/10] {
		if value, _ := json.Marshal(ownerRecord{r.Name, contexts}); len(value) <= store.MaxRecordBytes { // it has only texts
			return value
		}
	}
}

// saveOwners updates the records from the tree, if that has changed.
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
			if len(h.cfg.Tree.ByID(c.ID)) == 0 { // a removed device still has its copied history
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
	rules := *h.copies.Load()
	found := map[model.NodeID]*ownerRecord{}
	reached := func(path model.Path) bool {
		return slices.ContainsFunc(rules, func(r copyRule) bool { return r.reaches(path) })
	}
	var device model.Path // the last device visited; its parts follow it directly
	h.cfg.Tree.Walk(model.Root, reached, func(c *tree.Context) bool {
		kind := c.Schema.Kind
		if controller.Own(c) || !canBeOrphaned(kind) {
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

// describeFromOwners gives orphans the node names, labels and tags that are stored for them.
func (h *History) describeFromOwners(ctx context.Context, orphans []Removed) error {
	if len(orphans) == 0 {
		return nil
	}
	owners, err := h.loadOwners(ctx)
	type place struct {
		owner model.NodeID
		path  model.Path
	}

	byID := map[model.ContextID]namedContext{}
	ancestors := map[place]formerAncestor{}
	for node, record := range owners {
		for _, c := range slices.Backward(record.Contexts) {
			if c.Withheld != 0 {
				continue
			}
			byID[c.ID] = c
			if c.Kind == controller.KindNode { // the tags of a node apply to its root
				c.Path = c.Path.Parent()
			}
			ancestors[place{node, c.Path}] = formerAncestor{c.Path.String(), c.Kind, c.Tags}
		}
	}

	for i := range orphans {
		r := &orphans[i]
		c := r.Context
		if i > 0 && c == orphans[i-1].Context {
			r.Above = orphans[i-1].Above
			continue
		}

		describe(c, byID[c.ID].Label, byID[c.ID].Tags)
		for above := c.Path.Parent(); !above.IsRoot(); above = above.Parent() {
			if a := ancestors[place{c.ID.Node, above}]; len(a.Tags) > 0 {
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

// moveNames gives the stored contexts the new path of a mount, including those no longer in the tree.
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

// updateNames lets revise change all stored contexts in place. Those that it sets to zero are deleted.
func (h *History) updateNames(ctx context.Context, revise func([]namedContext)) error {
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

// withdrawNames hides the labels and tags of withheld contexts, and deletes those of purged ones.
func (h *History) withdrawNames(ctx context.Context, round *withdrawal.Round) error {
	return h.updateNames(ctx, func(all []namedContext) {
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
