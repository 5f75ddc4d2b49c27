package history

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/internal/idmap"
	"banyan/internal/sys/memlimit"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/droppedseries"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
	"banyan/tree"
)

const (
	// spaceFormer has a record for each removed device, and each context that had a label or tags, own or
	// inherited, by its path. Records are in backups and on all members of a cluster.
	spaceFormer = "history-removed"
	// maxFormer bounds the records, except those of pushed series; see maxForgotten. Those of the
	// contexts that were removed first are deleted.
	maxFormer       = 50_000
	formerPerCommit = 200
)

// formerContext holds the label and the tags that a context had when it was removed.
type formerContext struct {
	ID      string           `json:"id"`
	Label   string           `json:"label,omitempty"`
	Tags    model.Tags       `json:"tags,omitempty"`
	Above   []formerAncestor `json:"above,omitempty"` // outermost first
	Removed int64            `json:"removed"`
	// Of a scraped series.
	Metric string `json:"metric,omitempty"`
	Labels string `json:"labels,omitempty"`

	Pushed *forgottenSeries `json:"pushed,omitempty"`
	// Of a device: its devices.Identity, and its devices.SettingEarlier.
	Identity string `json:"identity,omitempty"`
	Earlier  string `json:"earlier,omitempty"`
	// Kind is set for a device, and for the context that has the periods in which series were left out.
	Kind    string                 `json:"kind,omitempty"`
	LeftOut []droppedseries.Period `json:"left_out,omitempty"`
}

// formerAncestor is a context from which a removed one inherited tags. They are not merged, because a
// user gets only the tags of contexts that the user may see.
type formerAncestor struct {
	Path string     `json:"path"`
	Kind string     `json:"kind"`
	Tags model.Tags `json:"tags"`
}

// appendTo appends the ancestor to a list, unless it is invalid or is not an ancestor of below.
func (a formerAncestor) appendTo(above []*tree.Context, root, below model.Path) []*tree.Context {
	at, err := addressFrom(root, a.Path)
	isAncestor := err == nil && at.Path != below && at.Path.Contains(below)
	if !isAncestor || len(a.Kind) > maxUnitBytes || a.Tags.Check() != nil {
		return above
	}
	return append(above, &tree.Context{Path: at.Path, Schema: &model.Schema{Kind: a.Kind}, Extra: proto.TagsExtra(a.Tags.Encode())})
}

// formerContexts keeps the labels and tags of removed contexts, whose history outlives them.
type formerContexts struct {
	changed chan struct{}

	mu      sync.Mutex // guards the fields below
	present idmap.Map[*description]
	tagged  map[model.Path]*description // the present contexts that have tags
	known   map[string]formerContext    // by path
	sources map[string]bool             // the paths whose records may have a Kind
	unsaved map[string]bool
	loaded  bool
	added   additions
}

// description holds the label and the tags of an existing context. There is one for each scraped
// or pushed series.
type description struct {
	path          model.Path
	schema        *model.Schema
	label, labels string
	tags          model.Tags
	settings      []model.Value // of a pushed series or a device
}

// above returns the contexts from which a path inherits tags.
func (f *formerContexts) above(path model.Path) (found []formerAncestor) {
	for path = path.Parent(); !path.IsRoot(); path = path.Parent() {
		if d := f.tagged[path]; d != nil {
			found = append(found, formerAncestor{path.String(), d.schema.Kind, d.tags})
		}
	}
	slices.Reverse(found)
	return found
}

func (f *formerContexts) forget(id model.ContextID) {
	if d := f.present.Get(id); d != nil && f.tagged[d.path] == d {
		delete(f.tagged, d.path)
	}
	f.present.Delete(id)
}

// note remembers a context if it has a label or tags, which its history would otherwise lose.
func (f *formerContexts) note(c *tree.Context) {
	tags := proto.TagsOf(c.Extra)
	isPushed := c.Schema.Kind == archive.KindReceived
	hasLabel := c.Label != "" && len(c.Schema.Variables) > 0
	hasSettings := isPushed || subjects.IsDevice(c.Schema) || c.Schema.Kind == droppedseries.Kind
	if len(tags) == 0 && !hasLabel && !hasSettings {
		return
	}

	d := &description{path: c.Path, schema: c.Schema, label: c.Label, tags: tags}
	if hasSettings {
		d.settings = c.Settings
	}
	if !isPushed {
		d.labels = seriesText(c)
	}
	f.present.Set(c.ID, d)
	if len(tags) > 0 {
		f.tagged[c.Path] = d
	} else {
		delete(f.tagged, c.Path)
	}
}

// record returns the record for a context that is being removed, without the time of removal.
func (f *formerContexts) record(id model.ContextID, path model.Path) formerContext {
	was := formerContext{ID: id.String(), Above: f.above(path)}
	if d := f.present.Get(id); d != nil {
		was.Label, was.Tags = d.label, d.tags
		was.Metric, was.Labels = MetricName(d.schema), d.labels
		c := &tree.Context{Schema: d.schema, Settings: d.settings}
		was.Pushed = forgottenOf(c)
		if subjects.IsDevice(d.schema) {
			was.Identity, was.Earlier = devices.Identity(c.Schema, c.SettingNamed), c.SettingNamed(devices.SettingEarlier).Text()
			was.Kind = d.schema.Kind
		} else if d.schema.Kind == droppedseries.Kind {
			was.Kind, was.LeftOut = d.schema.Kind, droppedseries.Periods(c)
			for i, p := range was.LeftOut {
				was.LeftOut[i].Series = p.Series.Within(maxUnitBytes)
			}
		}
	}
	return was
}

// recordOf returns the record of a removed context. A query can find a pushed series gone before
// noteFormer has seen it go, and must not leave it out meanwhile.
func (f *formerContexts) recordOf(c *tree.Context) (was formerContext, found bool) {
	if c.Schema.Kind == archive.KindReceived && f.present.Get(c.ID) != nil {
		return f.record(c.ID, c.Path), true
	}
	was, found = f.known[c.Path.String()]
	// A pushed series that returns has the same path, and may still be stored under its earlier ID.
	return was, found && (was.ID == c.ID.String() || was.Pushed != nil && c.Schema.Kind == archive.KindReceived)
}

// noteFormer tracks the labels and tags of own contexts, and creates the record when one is removed.
// Tracking is needed because a tombstone has neither.
func (h *History) noteFormer(changed []tree.Context, removed []tree.Tombstone) {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	moved := map[model.ContextID]bool{}
	for i := 0; i < len(changed) && len(removed) > 0; i++ {
		moved[changed[i].ID] = true
	}
	f.noteAdditions(changed, removed, moved)
	for _, gone := range removed {
		isRecorded := gone.Kind == archive.KindReceived || hasPast(gone.Kind) && h.archive.Reaches(gone.Path)
		if moved[gone.ID] || !isRecorded {
			continue
		}
		if was := f.record(gone.ID, gone.Path); was.Label+was.Kind != "" || was.Pushed != nil || len(was.Tags)+len(was.Above) > 0 {
			path := gone.Path.String()
			was.Removed = h.cfg.Now().UnixMilli()
			f.put(path, was)
			f.unsaved[path] = true
			controller.Signal(f.changed)
		}
	}

	for _, gone := range removed { // afterwards, since parts need the tags of their removed device
		f.forget(gone.ID)
	}
	for i := range changed {
		c := &changed[i]
		f.forget(c.ID)
		if hasPast(c.Schema.Kind) {
			f.note(c)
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
			f.put(path, c)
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
	schemas := forgottenSchemas{}
	for i := range list {
		r := &list[i]
		if i > 0 && r.Context == list[i-1].Context {
			r.Above = list[i-1].Above
		} else if was, has := h.former.recordOf(r.Context); has {
			describe(r.Context, was.Label, was.Tags)
			if was.Pushed != nil {
				schemas.describe(r.Context, was.Metric, was.Pushed)
			} else {
				describeSeries(r.Context, was.Metric, was.Labels)
			}
			for _, a := range was.Above {
				r.Above = a.appendTo(r.Above, model.Root, r.Context.Path)
			}
		}
	}
	return err
}

func describe(c *tree.Context, label string, tags model.Tags) {
	c.Label = label
	c.Extra = proto.TagsExtra(tags.Encode())
}

// addDescriptions adds labels and tags to a page of removed series, once for each context. It ends the
// page early if they are large.
func (h *History) addDescriptions(who access.Principal, root model.Path, page *linkv1.RemovedResponse, found []Removed) {
	const maxBytes = 256 << 10
	size := 0
	for i, wire := range page.GetSeries() {
		if size > maxBytes {
			page.Series, page.More = page.GetSeries()[:i], true
			return
		}
		if c := found[i].Context; i == 0 || c != found[i-1].Context {
			wire.Label = c.Label
			wire.Tags = proto.TagsOf(c.Extra).Encode()
			size += len(c.Label) + len(c.Extra)
			wire.Metric = cmp.Or(StandardName(c.Schema), MetricName(c.Schema))
			wire.MetricLabels = seriesText(c)
			size += len(wire.GetMetric()) + len(wire.GetMetricLabels())
			for _, a := range found[i].Above {
				if root.Contains(a.Path) && h.cfg.Router.Decide(who, access.Entity{Path: a.Path, Kind: a.Schema.Kind}, model.RightView, false).Allowed {
					path := addressBelow(root, model.Address{Path: a.Path})
					wire.Above = append(wire.Above, &linkv1.RemovedAncestor{Path: path, Kind: a.Schema.Kind, Tags: proto.TagsOf(a.Extra).Encode()})
					size += len(path) + len(a.Schema.Kind) + len(a.Extra)
				}
			}
		}
	}
}

// takeDescription sets the label and the tags that a provider has sent, unless they are invalid.
func takeDescription(r *Removed, root model.Path, wire *linkv1.RemovedSeries) {
	if len(wire.GetAbove()) > 0 {
		r.Above = nil // each page repeats them
	}
	for _, a := range wire.GetAbove() {
		if tags, err := model.ParseTags(a.GetTags()); err == nil {
			r.Above = formerAncestor{a.GetPath(), a.GetKind(), tags}.appendTo(r.Above, root, r.Context.Path)
		}
	}
	describeSeries(r.Context, wire.GetMetric(), wire.GetMetricLabels())
	tags, err := model.ParseTags(wire.GetTags())
	label := wire.GetLabel()
	valid := err == nil && len(label) <= store.MaxLabelBytes && tags.Check() == nil
	if valid && (label != "" || len(tags) > 0) {
		describe(r.Context, label, tags)
	}
}

// runFormer stores the records that noteFormer has created, since an observer cannot commit.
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
	f.trim(false, maxFormer)
	f.trim(true, maxForgotten(memlimit.Size()))

	for path := range f.unsaved {
		was, known := f.known[path]
		if !known {
			changes = append(changes, store.DeleteRecord{Space: spaceFormer, Key: path})
			continue
		}
		value, _ := json.Marshal(was) // it has only texts and a number
		changes = append(changes, store.PutRecord{Space: spaceFormer, Key: path, Value: value})
	}
	changes = slices.AppendSeq(changes, maps.Values(f.added.unsaved))
	f.added.unsaved = nil
	clear(f.unsaved)
	return changes, nil
}

// trim drops the oldest records beyond a limit, either of pushed series or of all other contexts.
func (f *formerContexts) trim(pushed bool, limit int) {
	if len(f.known) <= limit {
		return
	}
	var paths []string
	for path, was := range f.known {
		if (was.Pushed != nil) == pushed {
			paths = append(paths, path)
		}
	}
	if len(paths) <= limit {
		return
	}

	slices.SortFunc(paths, func(a, b string) int { return cmp.Compare(f.known[a].Removed, f.known[b].Removed) })
	for _, path := range paths[:len(paths)-limit] {
		f.drop(path)
	}
}

// forgetFormer drops the records at and below a path.
func (h *History) forgetFormer(ctx context.Context, below model.Path) error {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	err := h.loadFormer(ctx)
	for path := range f.known {
		if strings.HasPrefix(path+"/", below.String()+"/") {
			f.drop(path)
			controller.Signal(f.changed)
		}
	}
	return err
}

func (f *formerContexts) put(path string, was formerContext) {
	f.known[path] = was
	if was.Kind != "" {
		f.sources[path] = true
	}
}

// drop removes a record, and has runFormer delete it.
func (f *formerContexts) drop(path string) {
	delete(f.known, path)
	f.unsaved[path] = true
}
