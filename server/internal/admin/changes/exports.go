package changes

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const (
	exportSpace = "changes-exports"
	// maxPeriods is how many periods of one export are stored. Changes before the oldest are not shared.
	maxPeriods = 16
)

// terms is what decides whether a change is shared: an export's content and links, a link's peer, or
// the path of a mount.
type terms struct {
	Export *access.Export `json:"export,omitempty"`
	Links  []string       `json:"links,omitempty"`
	Peer   string         `json:"peer,omitempty"`
	Path   model.Path     `json:"path,omitzero"` // an export's root, or a mount's point
}

// period is the time from which a context has had some terms.
type period struct {
	Since model.Time `json:"since"`
	Terms terms      `json:"terms"`
}

// exportHistory records what each export covered at which time, so that an export shares no change
// from before it covered the context. The log of changes cannot provide that, since it lacks what
// joining a link does and can be erased.
type exportHistory struct {
	env  controller.Env
	wake chan struct{}

	mu      sync.Mutex                   // guards the fields below
	periods map[model.ContextID][]period // oldest first; nil until start; the lists are immutable
	unsaved map[model.ContextID]bool
}

func termsOf(c *tree.Context) (t terms, matters bool) {
	switch c.Schema.Kind {
	case controller.KindExport:
		if export, root, err := links.ReadExport(c.Path.Base(), c.SettingNamed); err == nil {
			t = terms{Export: &export, Links: controller.ExportedTo(c.SettingNamed), Path: root}
		}
		return t, true
	case controller.KindLink:
		return terms{Peer: c.SettingNamed(links.SettingPeer).Text()}, links.RoleOf(c) == pki.RoleProvider
	case controller.KindMount:
		t.Path, _ = model.ParsePath(c.SettingNamed(controller.SettingPath).Text()) // its controller has checked it
		return t, true
	}
	return t, false
}

func (h *exportHistory) start(ctx context.Context) error {
	stored := map[model.ContextID][]period{}
	err := h.env.Store.Records(ctx, exportSpace, "", func(key string, value []byte) error {
		var periods []period
		if id, err := model.ParseContextID(key); err == nil && decode(value, &periods) == nil {
			stored[id] = periods // a damaged history starts afresh, and so shares less
		}
		return nil
	})
	if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.periods, h.unsaved = stored, map[model.ContextID]bool{}
	for id := range stored {
		if len(h.env.Tree.ByID(id)) == 0 {
			h.forget(id)
		}
	}
	for _, folder := range []model.Path{controller.ExportsPath, controller.LinksPath, controller.MountsPath} {
		for _, c := range controller.DirectlyBelow(h.env.Tree, folder) {
			h.note(&c)
		}
	}
	return nil
}

func (h *exportHistory) observe(changed []tree.Context, removed []tree.Tombstone) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.periods == nil {
		return
	}
	for i := range removed {
		if h.periods[removed[i].ID] != nil {
			h.forget(removed[i].ID)
		}
	}
	for i := range changed {
		h.note(&changed[i])
	}
}

// forget drops a context's periods. The lock is held.
func (h *exportHistory) forget(id model.ContextID) {
	delete(h.periods, id)
	h.unsaved[id] = true
}

// note begins a period if a context's terms have changed. The lock is held.
func (h *exportHistory) note(c *tree.Context) {
	current, matters := termsOf(c)
	periods := h.periods[c.ID]
	if !matters || len(periods) > 0 && bytes.Equal(encode(periods[len(periods)-1].Terms), encode(current)) {
		return
	}

	kept := periods[max(0, len(periods)-maxPeriods+1):]
	h.periods[c.ID] = append(slices.Clip(kept), period{model.TimeOf(h.env.Now()), current})
	if c.Schema.Kind != controller.KindMount || len(periods) > 0 { // a mount that has never moved needs no record
		h.unsaved[c.ID] = true
		controller.Signal(h.wake)
	}
}

func (h *exportHistory) save(ctx context.Context) error {
	h.mu.Lock()
	unsaved := h.unsaved
	h.unsaved = map[model.ContextID]bool{}
	var changes []store.Change
	for id := range unsaved {
		if periods := h.periods[id]; periods != nil {
			changes = append(changes, store.PutRecord{Space: exportSpace, Key: id.String(), Value: encode(periods)})
		} else {
			changes = append(changes, store.DeleteRecord{Space: exportSpace, Key: id.String()})
		}
	}
	h.mu.Unlock()

	for some := range slices.Chunk(changes, deletesPerCommit) {
		if _, err := h.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: some}); err != nil {
			h.mu.Lock()
			defer h.mu.Unlock()
			for id := range unsaved {
				h.unsaved[id] = true
			}
			return err
		}
	}
	return nil
}

func (h *exportHistory) of(id model.ContextID) []period {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.periods[id]
}

// periodAt returns the index of the period that contains a time, or -1 if that is before the first.
func periodAt(periods []period, at model.Time) int {
	for i, p := range slices.Backward(periods) {
		if p.Since <= at {
			return i
		}
	}
	return -1
}

// linkSharing decides which changes the exports of one link share.
type linkSharing struct {
	since   model.Time // when the link got its peer
	exports []sharedExport
	// refusing names an export whose owner has not agreed to share changes.
	refusing string
}

type sharedExport struct {
	periods    []period
	selections []*access.Selection // for each period; nil while it was not for this link
}

func (h *exportHistory) sharingOf(link string) *linkSharing {
	sh := &linkSharing{}
	path, _ := controller.LinksPath.Child(link) // a request has come over it
	c, _ := h.env.Tree.Lookup(path)
	peers := h.of(c.ID)
	if len(peers) == 0 {
		return sh
	}
	sh.since = peers[len(peers)-1].Since

	for _, export := range links.ExportsOf(h.env.Tree, link) {
		if !export.SettingNamed(links.SettingChanges).Bool() {
			sh.refusing = export.Path.Base()
			continue
		}
		shared := sharedExport{periods: h.of(export.ID)}
		for _, p := range shared.periods {
			shared.selections = append(shared.selections, h.compile(&p.Terms, link))
		}
		sh.exports = append(sh.exports, shared)
	}
	return sh
}

func (h *exportHistory) compile(t *terms, link string) *access.Selection {
	if t.Export == nil || !slices.Contains(t.Links, link) {
		return nil
	}
	selection, err := access.NewSelection(*t.Export, access.Areas{})
	if err != nil {
		return nil
	}
	return selection.In(h.env.Subjects)
}

// shares reports whether a single export both covers an entity now, and covered it at the time at,
// when its path was then.
func (sh *linkSharing) shares(e access.Entity, at model.Time, then model.Path) bool {
	former := e
	former.Path = then
	return at >= sh.since && slices.ContainsFunc(sh.exports, func(x sharedExport) bool {
		return x.covers(periodAt(x.periods, at), former) && x.covers(len(x.periods)-1, e)
	})
}

func (x *sharedExport) covers(period int, e access.Entity) bool {
	if period < 0 || x.selections[period] == nil {
		return false
	}
	return x.periods[period].Terms.Path.Contains(e.Path) && x.selections[period].Shows(e)
}
