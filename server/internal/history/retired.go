package history

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/controller"
	"banyan/server/internal/history/archive"
	"banyan/store"
	"banyan/tree"
)

// Copied is what this node has copied of a subtree.
type Copied struct {
	Series int
	Until  int64        // of the newest point, in Unix milliseconds
	Rules  []model.Path // the history-copies that keep them readable
}

// CopiedBelow summarises the readable copies at and below a path.
func (h *History) CopiedBelow(ctx context.Context, below model.Path) (copied Copied, err error) {
	keys, err := h.archive.Copies(ctx, below)
	if err != nil {
		return copied, err
	}
	ended, err := h.archive.Ended(ctx, keys)

	rules := *h.copies.Load()
	for _, e := range ended {
		rule := rules.of(e.Key.Address)
		if rule == nil {
			continue
		}
		copied.Series, copied.Until = copied.Series+1, max(copied.Until, e.Until)
		for _, path := range h.cfg.Tree.ByID(rule.id) {
			if !slices.Contains(copied.Rules, path) {
				copied.Rules = append(copied.Rules, path)
			}
		}
	}
	return copied, err
}

// Remember stores the labels, the tags and the owners' names of a site's copied contexts, for the time
// after the site has left the tree. It also notes where the devices were that it has handed over.
func (h *History) Remember(ctx context.Context, site model.Path) error {
	rules, now := *h.copies.Load(), h.cfg.Now().UnixMilli()
	contexts, _ := h.cfg.Tree.Snapshot(site)
	tagged := taggedAmong(contexts)

	h.former.mu.Lock()
	for i := range contexts {
		c := &contexts[i]
		isCopied := func(v model.Variable) bool { return rules.of(model.Address{Path: c.Path, Name: v.Name}) != nil }
		if !hasPast(c.Schema.Kind) || !slices.ContainsFunc(c.Schema.Variables, isCopied) {
			continue
		}

		was := formerContext{
			ID: c.ID.String(), Label: c.Label, Tags: proto.TagsOf(c.Extra), Removed: now, Metric: MetricName(c.Schema), Labels: seriesText(c),
		}
		for above := c.Path.Parent(); site.Contains(above); above = above.Parent() {
			was.Above = slices.Insert(was.Above, 0, tagged[ancestorOf{above, c.ID.Node}]...)
		}
		h.former.known[c.Path.String()], h.former.unsaved[c.Path.String()] = was, true
	}
	h.former.mu.Unlock()
	controller.Signal(h.former.changed)

	names := map[model.NodeID]string{}
	for i := range contexts {
		owner := h.Owner(&contexts[i])
		names[owner.Node] = owner.Name
	}
	var changes []store.Change
	for node, name := range names {
		changes = append(changes, store.PutRecord{Space: spaceOwners, Key: node.String(), Value: []byte(name)})
	}
	if len(changes) > 0 && len(rules) > 0 {
		if _, err := h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
	}
	return h.savePlaces(ctx)
}

// spaceOwners has the name of each retired node, by its ID.
const spaceOwners = "history-owners"

// ancestorOf is a path from which the contexts of one node inherit tags.
type ancestorOf struct {
	path  model.Path
	owner model.NodeID
}

// taggedAmong returns the contexts that pass tags down. Those of /system belong to their node's root.
func taggedAmong(contexts []tree.Context) map[ancestorOf][]formerAncestor {
	tagged := map[ancestorOf][]formerAncestor{}
	for i := range contexts {
		c, path := &contexts[i], contexts[i].Path
		if c.Schema.Kind == controller.KindNode {
			path = path.Parent()
		}
		if tags := proto.TagsOf(c.Extra); len(tags) > 0 {
			at := ancestorOf{path, c.ID.Node}
			tagged[at] = append(tagged[at], formerAncestor{path.String(), c.Schema.Kind, tags})
		}
	}
	return tagged
}

// nameOwners gives the routes of orphans the names that Remember has stored.
func (h *History) nameOwners(ctx context.Context, orphans []Removed) error {
	names := map[string]string{}
	err := h.cfg.Store.Records(ctx, spaceOwners, "", func(node string, name []byte) error {
		names[node] = string(name)
		return nil
	})
	for i := range orphans {
		route := orphans[i].Context.Route
		for j := range route {
			if name, known := names[route[j].Node.String()]; known {
				route[j].Name = name
			}
		}
	}
	return err
}

// Retire ends the history of a site that has left the tree. Unless copies of it are kept, the next site
// at its path inherits nothing.
func (h *History) Retire(ctx context.Context, site model.Path, deleteCopies bool) error {
	defer h.orphans.stale.Store(true)
	keys, err := h.archive.UnmountedCopies(ctx, []model.Path{site})
	keys = slices.DeleteFunc(keys, func(key archive.Key) bool { return !site.Contains(key.Path) })
	if err != nil || len(keys) > 0 && !deleteCopies {
		return err
	}

	if err := h.forgetHandovers(ctx, site); err != nil || len(keys) == 0 {
		return err
	}
	return h.archive.Erase(ctx, keys)
}
