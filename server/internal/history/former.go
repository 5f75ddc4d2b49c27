package history

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/controller"
	"banyan/store"
	"banyan/tree"
)

const (
	// spaceFormer has a record for each removed context that had a label or tags, by its path. Records
	// are in backups and on all members of a cluster.
	spaceFormer = "history-removed"
	// maxFormer bounds them. Those that were removed first give way.
	maxFormer       = 50_000
	formerPerCommit = 200
)

// formerContext is what a context was called when it was removed.
type formerContext struct {
	ID      string     `json:"id"`
	Label   string     `json:"label,omitempty"`
	Tags    model.Tags `json:"tags,omitempty"`
	Removed int64      `json:"removed"`
}

// formerContexts keeps the labels and tags of removed contexts, whose history outlives them.
type formerContexts struct {
	present map[model.ContextID]described // only observe uses it
	changed chan struct{}

	mu      sync.Mutex               // guards the fields below
	known   map[string]formerContext // by path
	unsaved map[string]bool
	loaded  bool
}

type described struct{ label, extra string }

// noteFormer follows the labels and tags of own contexts, because a tombstone has neither.
func (h *History) noteFormer(changed []tree.Context, removed []tree.Tombstone) {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	moved := map[model.ContextID]bool{}
	for i := 0; i < len(changed) && len(removed) > 0; i++ {
		moved[changed[i].ID] = true
	}
	for _, gone := range removed {
		was, has := f.present[gone.ID]
		delete(f.present, gone.ID)
		if has && !moved[gone.ID] && h.archive.Reaches(gone.Path) {
			path := gone.Path.String()
			f.known[path], f.unsaved[path] = formerContext{gone.ID.String(), was.label, proto.TagsOf(was.extra), h.cfg.Now().UnixMilli()}, true
			controller.Signal(f.changed)
		}
	}
	for i := range changed {
		if c := &changed[i]; len(c.Schema.Variables) > 0 && hasPast(c.Schema.Kind) && (c.Label != "" || len(proto.TagsOf(c.Extra)) > 0) {
			f.present[c.ID] = described{c.Label, c.Extra}
		} else {
			delete(f.present, c.ID)
		}
	}
}

// loadFormer reads the records once. The lock is held.
func (h *History) loadFormer(ctx context.Context) error {
	f := &h.former
	if f.loaded {
		return nil
	}
	err := h.cfg.Store.Records(ctx, spaceFormer, "", func(path string, value []byte) error {
		var c formerContext
		if !f.unsaved[path] && json.Unmarshal(value, &c) == nil {
			f.known[path] = c
		}
		return nil
	})
	f.loaded = err == nil
	return err
}

// describeRemoved gives own removed series the label and the tags that their contexts had.
func (h *History) describeRemoved(ctx context.Context, list []Removed) error {
	if len(list) == 0 {
		return nil
	}
	h.former.mu.Lock()
	defer h.former.mu.Unlock()
	err := h.loadFormer(ctx)
	for _, r := range list {
		if was, has := h.former.known[r.Context.Path.String()]; has && was.ID == r.Context.ID.String() {
			describe(r.Context, was.Label, was.Tags)
		}
	}
	return err
}

func describe(c *tree.Context, label string, tags model.Tags) {
	c.Label, c.Extra = label, proto.TagsExtra(tags.Encode())
}

// addDescriptions adds labels and tags to a page of removed series, once for each context. It ends the
// page early if they are large.
func addDescriptions(page *linkv1.RemovedResponse, found []Removed) {
	const maxBytes = 256 << 10
	size := 0
	for i, wire := range page.GetSeries() {
		if size > maxBytes {
			page.Series, page.More = page.GetSeries()[:i], true
			return
		}
		if c := found[i].Context; i == 0 || c != found[i-1].Context {
			wire.Label, wire.Tags, size = c.Label, proto.TagsOf(c.Extra).Encode(), size+len(c.Label)+len(c.Extra)
		}
	}
}

// takeDescription ignores a label and tags that no context can have.
func takeDescription(c *tree.Context, wire *linkv1.RemovedSeries) {
	tags, err := model.ParseTags(wire.GetTags())
	if label := wire.GetLabel(); err == nil && (label != "" || len(tags) > 0) && len(label) <= store.MaxLabelBytes && tags.Check() == nil {
		describe(c, label, tags)
	}
}

// runFormer stores what noteFormer has noted. An observer cannot commit.
func (h *History) runFormer(ctx context.Context) error {
	for {
		select {
		case <-h.former.changed:
		case <-ctx.Done():
			return nil
		}
		changes, err := h.unsavedFormer(ctx)
		for err != nil || len(changes) > 0 {
			n := min(len(changes), formerPerCommit)
			if err == nil {
				_, err = h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes[:n]})
			}
			if err == nil {
				changes = changes[n:]
				continue
			}
			h.cfg.Log.Debug("the labels of removed contexts cannot be stored yet", "error", err)
			if !backoff.Sleep(ctx, time.Minute) {
				return nil
			}
			var more []store.Change
			more, err = h.unsavedFormer(ctx)
			changes = append(changes, more...)
		}
	}
}

// unsavedFormer returns the changes that bring the records up to date.
func (h *History) unsavedFormer(ctx context.Context) (changes []store.Change, err error) {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := h.loadFormer(ctx); err != nil {
		return nil, err
	}
	if surplus := len(f.known) - maxFormer; surplus > 0 {
		paths := slices.SortedFunc(maps.Keys(f.known), func(a, b string) int { return cmp.Compare(f.known[a].Removed, f.known[b].Removed) })
		for _, path := range paths[:surplus] {
			delete(f.known, path)
			delete(f.unsaved, path)
			changes = append(changes, store.DeleteRecord{Space: spaceFormer, Key: path})
		}
	}
	for path := range f.unsaved {
		value, _ := json.Marshal(f.known[path]) // it has only texts and a number
		changes = append(changes, store.PutRecord{Space: spaceFormer, Key: path, Value: value})
	}
	clear(f.unsaved)
	return changes, nil
}
