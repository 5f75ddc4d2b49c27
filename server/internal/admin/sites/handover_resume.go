package sites

import (
	"context"
	"encoding/hex"
	"encoding/json"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// spaceBegun has a record for each handover that has begun and not ended, by the ID of the old device.
const spaceBegun = "handovers-begun"

// begun is what a handover needs in order to be resumed.
type begun struct {
	To    model.Path `json:"to"`
	Batch string     `json:"batch"`
}

func batchText(b batchid.Batch) string { return hex.EncodeToString(b[:]) }

// findInterrupted makes the handover resume an earlier one of the same device to the same path.
func (h *handover) findInterrupted(ctx context.Context, device model.ContextID) error {
	var earlier begun
	value, found, err := h.cfg.Store.Record(ctx, spaceBegun, device.String())
	if !found || json.Unmarshal(value, &earlier) != nil || earlier.To != h.move.To {
		return err
	}
	if c, there := h.cfg.Tree.Lookup(h.move.To); there && h.cfg.Kinds.IsDevice(c.Schema.Kind) && h.seesAllOf(&c) {
		batch, _ := hex.DecodeString(earlier.Batch) // the node has written it
		copy(h.batch[:], batch)
		h.resumes = true
	}
	return nil
}

// begin stores that the handover has begun, together with its audit row.
func (h *handover) begin(ctx context.Context, row store.Audit) error {
	value, _ := json.Marshal(begun{h.move.To, batchText(h.batch)}) // paths always encode
	_, err := h.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{row, store.PutRecord{Space: spaceBegun, Key: h.old[0].ID.String(), Value: value}}})
	return err
}

// end stores that there is nothing to resume.
func (h *handover) end(ctx context.Context) error {
	_, err := h.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.DeleteRecord{Space: spaceBegun, Key: h.old[0].ID.String()}}})
	return err
}

// checkInterrupted names the handovers that have left both devices running.
func (s *Service) checkInterrupted(ctx context.Context, by access.Principal) (found []doctor.Finding) {
	_ = s.cfg.Store.Records(ctx, spaceBegun, "", func(key string, value []byte) error { // other checks report a store that cannot be read
		var b begun
		id, _ := model.ParseContextID(key)
		if _, running := s.handingOver.Load(id); running || json.Unmarshal(value, &b) != nil {
			return nil
		}
		for _, path := range s.cfg.Tree.ByID(id) {
			old, _ := s.cfg.Tree.Lookup(path)
			if next, there := s.cfg.Tree.Lookup(b.To); there && s.sees(by, &old) && s.sees(by, &next) {
				remedy := "banyan handover " + path.String() + " " + b.To.String()
				found = append(found, doctor.Found("handover", doctor.Warning, remedy, "the handover of %s was interrupted, so it is polled twice", path))
			}
		}
		return nil
	})
	return found
}

// Obsolete refuses the queued removals of a handover whose new device has been removed since, so that the old one stays.
func (s *Service) Obsolete(ctx context.Context, q *router.Request) error {
	batch, source := batchid.Of(q.ID)
	if source != batchid.Handover {
		return nil
	}
	if _, known := s.abandoned.Load(batch); !known {
		abandoned, err := s.cfg.History.AbandonHandover(ctx, batchText(batch))
		if err != nil || !abandoned {
			return err
		}
		s.abandoned.Store(batch, true)
	}
	return model.Errorf(model.KindConflict, "the new device of its handover has been removed, so the old one stays")
}
