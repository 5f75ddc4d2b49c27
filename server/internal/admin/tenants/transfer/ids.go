package transfer

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/admin/tenants/erasure"
	"banyan/store"
)

// The ID of a context names its owner, so an arriving tenant gets new ones. Each is stored before it is used.

func idPrefix(tenant string) string { return tenant + " id " }

func byAge(a, b model.ContextID) int {
	return cmp.Or(cmp.Compare(a.Epoch.Ordinal, b.Epoch.Ordinal), cmp.Compare(a.Number, b.Number))
}

// knownIDs returns the new IDs of an arriving tenant by the old ones.
func (w *Worker) knownIDs(ctx context.Context, tenant string) (map[model.ContextID]model.ContextID, error) {
	if known := w.newID[tenant]; known != nil {
		return known, nil
	}
	known := map[model.ContextID]model.ContextID{}
	err := w.cfg.Store.Records(ctx, receivedSpace, idPrefix(tenant), func(key string, value []byte) error {
		old, err := model.ParseContextID(strings.TrimPrefix(key, idPrefix(tenant)))
		if err == nil {
			known[old], err = model.ParseContextID(string(value))
		}
		return err
	})
	if err == nil {
		w.newID[tenant] = known
	}
	return known, err
}

// newIDs returns the IDs that contexts of the source have here, and those of other nodes unchanged. It
// assigns missing ones in the order of their age, which some modules compare.
func (w *Worker) newIDs(ctx context.Context, tenant string, source model.NodeID, ids []model.ContextID) ([]model.ContextID, error) {
	known, err := w.knownIDs(ctx, tenant)
	if err != nil {
		return nil, err
	}
	var changes []store.Change
	for _, old := range slices.SortedFunc(slices.Values(ids), byAge) {
		if old.Node == source && known[old].IsZero() {
			known[old] = w.cfg.Commits.NewID()
			changes = append(changes, store.PutRecord{Space: receivedSpace, Key: idPrefix(tenant) + old.String(), Value: []byte(known[old].String())})
		}
	}
	if err := w.commit(ctx, changes...); err != nil {
		delete(w.newID, tenant)
		return nil, err
	}

	renamed := make([]model.ContextID, len(ids))
	for i, old := range ids {
		renamed[i] = cmp.Or(known[old], old)
	}
	return renamed, nil
}

// translator replaces the source's IDs with this node's.
type translator struct {
	source, target model.NodeID
	known          map[model.ContextID]model.ContextID
	missing        []model.ContextID
}

// translate runs adapt, which must not change its input. If that needs new IDs, it assigns them and runs it again.
func (w *Worker) translate(ctx context.Context, tenant string, source model.NodeID, adapt func(*translator)) error {
	known, err := w.knownIDs(ctx, tenant)
	if err != nil {
		return err
	}
	t := &translator{source: source, target: w.cfg.ID, known: known}
	adapt(t)
	if len(t.missing) == 0 {
		return nil
	}
	if _, err := w.newIDs(ctx, tenant, source, t.missing); err != nil {
		return err
	}
	adapt(t)
	return nil
}

func (t *translator) id(old model.ContextID) model.ContextID {
	if old.Node == t.source && t.known[old].IsZero() {
		t.missing = append(t.missing, old)
	}
	return cmp.Or(t.known[old], old)
}

// text replaces the IDs of contexts, and that of the node.
func (t *translator) text(text string) string {
	if !strings.Contains(text, t.source.String()) {
		return text
	}
	text = erasure.ContextID.ReplaceAllStringFunc(text, func(found string) string {
		old, err := model.ParseContextID(found)
		if err != nil {
			return found
		}
		return t.id(old).String()
	})
	return strings.ReplaceAll(text, t.source.String(), t.target.String())
}

func (t *translator) value(v model.Value) model.Value {
	if v.Type() != model.TypeString {
		return v
	}
	return model.String(t.text(v.Text()))
}
