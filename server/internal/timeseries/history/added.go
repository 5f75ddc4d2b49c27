package history

import (
	"context"
	"strconv"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/tree"
)

// spaceAdded has the time at which a device was added, by its ID, so that a loss of history does not reach
// further back. A device that may continue the history of another has no record.
const spaceAdded = "history-added"

// additions collects the changes of spaceAdded. They are committed after their devices, because a batch of
// router.MaxEdits has no room for them. The lock of formerContexts guards it.
type additions struct {
	proposed map[model.Path]int64
	unsaved  map[model.ContextID]store.Change
}

// proposeAddition notes the time for a device that is about to be created, if it has no past.
func (h *History) proposeAddition(p *controller.Proposal, hasPast bool) {
	a := &h.former.added
	if a.proposed == nil || len(a.proposed) > 2*router.MaxEdits { // dry runs leave theirs
		a.proposed = map[model.Path]int64{}
	}
	delete(a.proposed, p.Path)
	if !hasPast {
		a.proposed[p.Path] = h.cfg.Now().UnixMilli()
	}
}

// noteAdditions is the part of noteFormer that follows devices as they come and go.
func (f *formerContexts) noteAdditions(changed []tree.Context, removed []tree.Tombstone, moved map[model.ContextID]bool) {
	note := func(id model.ContextID, change store.Change) {
		if f.added.unsaved == nil {
			f.added.unsaved = map[model.ContextID]store.Change{}
		}
		f.added.unsaved[id] = change
		controller.Signal(f.changed)
	}
	for _, gone := range removed {
		if d := f.present.Get(gone.ID); d != nil && subjects.IsDevice(d.schema) && !moved[gone.ID] {
			note(gone.ID, store.DeleteRecord{Space: spaceAdded, Key: gone.ID.String()})
		}
	}
	for i := range changed {
		c := &changed[i]
		if at, proposed := f.added.proposed[c.Path]; proposed && subjects.IsDevice(c.Schema) && f.present.Get(c.ID) == nil {
			note(c.ID, store.PutRecord{Space: spaceAdded, Key: c.ID.String(), Value: strconv.AppendInt(nil, at, 10)})
		}
		delete(f.added.proposed, c.Path)
	}
}

// loadAdditions gives the records to the archive, which needs them only after a loss.
func (h *History) loadAdditions(ctx context.Context) error {
	added := map[model.ContextID]int64{}
	err := h.cfg.Store.Records(ctx, spaceAdded, "", func(key string, value []byte) error {
		id, _ := model.ParseContextID(key) // the node has written both
		added[id], _ = strconv.ParseInt(string(value), 10, 64)
		return nil
	})
	h.archive.SetAdded(added)
	return err
}
