package history

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/tree"
)

// Limits of one answer, so that it fits in one message of a link. Beyond them, the answer says that
// all series may have changed.
const (
	maxChanged      = 50_000
	maxChangedBytes = 2 << 20
)

// ownChanges lists the changes of this node's own series, without checking rights.
func (h *History) ownChanges(ctx context.Context, q transfer.ChangesQuery) (*transfer.Changes, error) {
	out := &transfer.Changes{Scope: model.Root, Epoch: h.cfg.Started.UnixMicro()}
	if err := h.ownRevisions(ctx, q, out); err != nil {
		return nil, err
	}
	if q.Epoch != out.Epoch {
		q.Position = 0
	}

	// Listing blocks the recorder. A pause of twice its duration limits it to a third of the time,
	// however often it is requested.
	select {
	case h.listing <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func(began time.Time) { time.AfterFunc(2*time.Since(began), func() { <-h.listing }) }(time.Now())

	keys, position, all := h.archive.Changed(q.Position)
	out.Position, out.All = position, all || q.Epoch != out.Epoch
	if out.All {
		return out, nil
	}
	type entry struct {
		schema *model.Schema // nil if the context is gone
		change transfer.Change
	}

	entries := map[model.Path]*entry{}
	for _, key := range keys {
		if key.IsCopy() {
			continue
		}
		e := entries[key.Path]
		if e == nil {
			e = &entry{}
			if c, exists := h.contextOf(key); exists {
				e.schema, e.change = c.Schema, transfer.ChangeOf(&c)
				out.Contexts = append(out.Contexts, e.change) // the copy shares its bit set with e.change
			}
			entries[key.Path] = e
		}
		if e.schema != nil {
			if i := e.schema.VariableIndex(key.Name); i >= 0 {
				e.change.Set(i)
			}
		}
	}
	return out, nil
}

// contextOf finds the own context that has a series now.
func (h *History) contextOf(key archive.Key) (tree.Context, bool) {
	if paths := h.cfg.Tree.ByID(key.Context); len(paths) > 0 {
		key.Path = paths[0]
	}
	c, exists := h.cfg.Tree.Lookup(key.Path)
	return c, exists && controller.Own(&c) && c.Schema.Kind == key.Kind
}

// ownRevisions adds the revisions after q.Revision to out. With 0, it only sets the newest number.
func (h *History) ownRevisions(ctx context.Context, q transfer.ChangesQuery, out *transfer.Changes) error {
	last, err := h.archive.LastRevision(ctx)
	out.Revision = max(1, last)
	if err != nil || q.Revision == 0 {
		return err
	}
	// Revision numbers follow the clock, and the cluster member that answered before may have been ahead.
	if q.Epoch != 0 && q.Epoch != out.Epoch || q.Revision > max(last, h.cfg.Now().UnixMicro()) {
		q.Revision = min(q.Revision, out.Epoch)
	}
	list, err := h.archive.Revisions(ctx, q.Revision, transfer.MaxRevisions)
	out.Revision = q.Revision
	out.More = len(list) == transfer.MaxRevisions
	for _, r := range list {
		out.Revision = r.Number
		if c, exists := h.contextOf(r.Key); exists && !r.Key.IsCopy() {
			at := model.Address{Path: c.Path, Name: r.Key.Name}
			out.Revisions = append(out.Revisions, transfer.Revision{
				At: at, Number: r.Number, From: max(1, r.From), Until: min(r.Until, maxTime), Deleted: r.Deleted || r.Corrected, Corrected: r.Corrected,
				UnitChange: r.UnitChange,
			})
		}
	}
	return err
}

// serveChanges answers a consumer with the changes that it may see, in this node's history or a provider's.
func (h *History) serveChanges(ctx context.Context, who access.Principal, root model.Path, wire *linkv1.HistoryChangesRequest) (*linkv1.HistoryResponse, error) {
	at, err := pathBelow(root, wire.GetPath())
	if err != nil {
		return nil, err
	}
	c, err := h.cfg.Router.Look(who, "history", model.Address{Path: at})
	if err != nil {
		return nil, err
	}
	q := transfer.ChangesQuery{At: at, Epoch: wire.GetEpoch(), Position: wire.GetPosition(), Revision: wire.GetRevision()}
	var found *transfer.Changes
	if controller.Own(&c) {
		found, err = h.ownChanges(ctx, q)
	} else {
		point, _ := h.cfg.Links().PointOf(at) // without one, the owner is down
		found, err = h.askChanges(ctx, who, point, q)
	}
	if err != nil {
		return nil, err
	}
	return &linkv1.HistoryResponse{Changes: h.encodeChanges(who, root, found)}, nil
}

// encodeChanges encodes changes for a consumer. It leaves out what is outside the export's root or hidden.
func (h *History) encodeChanges(who access.Principal, root model.Path, found *transfer.Changes) *linkv1.HistoryChanges {
	scope, within := root.Below(found.Scope)
	if !within {
		scope = model.Root
	}
	wire := &linkv1.HistoryChanges{
		Scope: scope.String(), Epoch: found.Epoch, Position: found.Position, All: found.All, Revision: found.Revision, More: found.More,
	}
	for _, r := range found.Revisions {
		if _, _, hidden := h.variable(who, "history", r.At); hidden == nil && root.Contains(r.At.Path) {
			wire.Revisions = append(wire.Revisions, &linkv1.HistoryRevision{
				Address: addressBelow(root, r.At), Number: r.Number, From: r.From, Until: r.Until, Deleted: r.Deleted, Corrected: r.Corrected,
				Units: encodeUnits(&r.UnitChange),
			})
		}
	}

	size := 0
	for _, change := range found.Contexts {
		below, within := root.Below(change.Path)
		c, hidden := h.cfg.Router.Look(who, "history", model.Address{Path: change.Path})
		if !within || hidden != nil {
			continue
		}
		visible, anyVisible := transfer.ChangeOf(&c), false
		for i := range c.Schema.Variables {
			if change.Has(c.Schema, i) && h.cfg.Router.Decide(who, entity(&c, c.Schema.Variables[i].Name), model.RightView, false).Allowed {
				visible.Set(i)
				anyVisible = true
			}
		}
		if !anyVisible {
			continue
		}
		size += len(below.String()) + len(visible.Variables) + 16
		if size > maxChangedBytes || len(wire.Contexts) == maxChanged {
			wire.All, wire.Contexts = true, nil
			break
		}
		wire.Contexts = append(wire.Contexts, &linkv1.HistoryChange{Path: below.String(), Schema: visible.Schema, Variables: visible.Variables})
	}
	return wire
}

// askChanges requests changes through a mount. The error has the kind unsupported if a node on the
// route is too old.
func (h *History) askChanges(ctx context.Context, who access.Principal, point router.MountPoint, q transfer.ChangesQuery) (*transfer.Changes, error) {
	below, _ := point.Path.Below(q.At)
	// To a provider that does not know the field, this is a valid request for no series.
	answer, err := h.exchange(ctx, who, point, &linkv1.HistoryRequest{
		Limit:   1,
		Changes: &linkv1.HistoryChangesRequest{Path: below.String(), Epoch: q.Epoch, Position: q.Position, Revision: q.Revision},
	})
	switch {
	case err != nil:
		return nil, err
	case answer.GetChanges() == nil:
		return nil, model.Errorf(model.KindUnsupported, "the provider does not list changes of history")
	}
	return decodeChanges(point.Path, q, answer.GetChanges())
}

// decodeChanges decodes a provider's answer. It refuses one that does not cover the query, or that
// makes no progress and so would have the caller repeat the same request.
func decodeChanges(mount model.Path, q transfer.ChangesQuery, wire *linkv1.HistoryChanges) (*transfer.Changes, error) {
	scope, err := pathBelow(mount, wire.GetScope())
	out := &transfer.Changes{Scope: scope, Epoch: wire.GetEpoch(), Position: wire.GetPosition(), All: wire.GetAll(), Revision: wire.GetRevision(), More: wire.GetMore()}
	validRevision := out.Revision >= 1 && out.Revision <= maxTime*1000
	noProgress := out.More && out.Revision == q.Revision
	coversQuery := err == nil && scope.Contains(q.At)
	if !coversQuery || !validRevision || noProgress {
		return nil, errBadAnswer
	}

	// A path that is too long below the mount is not in this node's tree.
	for _, c := range wire.GetContexts() {
		if path, err := pathBelow(mount, c.GetPath()); err == nil {
			out.Contexts = append(out.Contexts, transfer.Change{Path: path, Schema: c.GetSchema(), Variables: c.GetVariables()})
		}
	}
	for _, r := range wire.GetRevisions() {
		if at, err := addressFrom(mount, r.GetAddress()); err == nil {
			out.Revisions = append(out.Revisions, transfer.Revision{
				At: at, Number: r.GetNumber(), From: r.GetFrom(), Until: r.GetUntil(), Deleted: r.GetDeleted(), Corrected: r.GetCorrected(),
				UnitChange: decodeUnits(r.GetUnits()),
			})
		}
	}
	if slices.ContainsFunc(out.Revisions, func(r transfer.Revision) bool {
		validNumber := r.Number >= 1 && r.Number <= out.Revision
		validRange := r.From >= 1 && r.Until <= maxTime
		return !validNumber || !validRange
	}) {
		return nil, errBadAnswer
	}
	return out, nil
}

func pathBelow(root model.Path, text string) (model.Path, error) {
	path, err := model.ParsePath(text)
	if err != nil {
		return path, err
	}
	return root.Join(path)
}
