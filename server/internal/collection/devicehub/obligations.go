package devicehub

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

const (
	// obligationSpace has a record for each device with obligations: pending work, such as timed
	// overrides. Its key is the device's ID, which does not change with a move.
	obligationSpace    = "device-obligations"
	maxObligationBytes = 256 << 10
)

type obligationRecord struct {
	State   []byte `json:"state"`
	Summary string `json:"summary"`
}

// stopGuard keeps a device from taking on obligations between the check of a change that stops it
// and that change's effect.
type stopGuard struct {
	mu    sync.Mutex // held while obligations are saved or checked
	until time.Time  // the guard expires, because the hub is not notified of a change that fails
}

// deviceSink is the sink of one run of a device. Its children have plain contextSinks.
type deviceSink struct {
	*contextSink
	guard stopGuard
}

var _ devices.ObligationStore = (*deviceSink)(nil)

// Obligations implements devices.ObligationStore.
func (p *deviceSink) Obligations(ctx context.Context) (devices.Obligations, error) {
	return p.hub.obligations(ctx, p.id)
}

func (h *Hub) obligations(ctx context.Context, id model.ContextID) (devices.Obligations, error) {
	raw, found, err := h.store.Record(ctx, obligationSpace, id.String())
	if !found {
		return devices.Obligations{}, err
	}

	var record obligationRecord
	if err := json.Unmarshal(raw, &record); err != nil {
		return devices.Obligations{}, model.Errorf(model.KindCorrupt, "the device's stored obligations are damaged: %w", err)
	}
	return devices.Obligations(record), nil
}

// SaveObligations implements devices.ObligationStore.
func (p *deviceSink) SaveObligations(ctx context.Context, o devices.Obligations) error {
	if len(o.State) > maxObligationBytes {
		return model.Errorf(model.KindExhausted, "the device's obligations take %d bytes, and at most %d can be stored", len(o.State), maxObligationBytes)
	}
	raw, err := json.Marshal(obligationRecord(o))
	if err != nil {
		return err
	}

	p.guard.mu.Lock()
	defer p.guard.mu.Unlock()
	var change store.Change = store.PutRecord{Space: obligationSpace, Key: p.id.String(), Value: raw}
	if len(o.State) == 0 {
		change = store.DeleteRecord{Space: obligationSpace, Key: p.id.String()}
	} else if time.Now().Before(p.guard.until) {
		return &model.Error{Kind: model.KindUnavailable, Detail: "the device is being changed or removed", Remedy: "try again in a few seconds"}
	}

	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err = p.hub.commits.Do(ctx, store.Commit{Changes: []store.Change{change}, Conditions: []store.Condition{{Target: store.ByID(p.id)}}})
	return err
}

// checkObligations refuses a change after which a device could not meet its obligations.
func (h *Hub) checkObligations(ctx context.Context, p *controller.Proposal) error {
	change := h.stoppingChange(p)
	if change == "" {
		return nil
	}

	guard := h.guardOf(p.At.ID)
	guard.mu.Lock()
	defer guard.mu.Unlock()
	o, err := h.obligations(ctx, p.At.ID)
	if err != nil {
		return err
	}
	if len(o.State) > 0 {
		return model.Errorf(model.KindConflict, "the device %s cannot be %s now: %s", p.Path.Base(), change, o.Summary)
	}

	if p.Op == controller.OpRemove {
		if err := h.checkDependents(ctx, p); err != nil {
			return err
		}
	}
	if !p.Trial {
		guard.until = time.Now().Add(commitTimeout)
	}
	return nil
}

func (h *Hub) guardOf(id model.ContextID) *stopGuard {
	h.mu.Lock()
	defer h.mu.Unlock()
	if sink := h.deviceSinks[id]; sink != nil {
		return &sink.guard
	}
	return new(stopGuard) // the device has not started yet
}

// stoppingChange says how a proposal would cut a device off from its equipment, or returns "".
func (h *Hub) stoppingChange(p *controller.Proposal) string {
	identity := h.identitySetting(p.Schema.Kind)
	switch {
	case p.At == nil:
		return ""
	case p.Op == controller.OpRemove:
		return "removed"
	case changesSetting(p, devices.SettingEnabled) && !p.After(devices.SettingEnabled).Bool():
		return "disabled"
	case identity != "" && changesSetting(p, identity):
		return "given another " + identity
	}

	if parent, named := p.After(devices.SettingParent).Ref(); named && changesSetting(p, devices.SettingParent) {
		if _, exists := p.Tree.Lookup(parent.Path); !exists {
			return "given a parent that does not exist"
		}
	}
	return ""
}

// checkDependents refuses to remove the parent of a device with obligations, which would stop as
// misconfigured. That device is not named, because the caller may not view it.
func (h *Hub) checkDependents(ctx context.Context, p *controller.Proposal) error {
	return h.store.Records(ctx, obligationSpace, "", func(key string, _ []byte) error {
		id, _ := model.ParseContextID(key)
		c, exists := h.Device(id)
		if exists {
			c, exists = p.Tree.Lookup(c.Path) // the same batch may have changed its parent
		}
		if !exists {
			return nil
		}

		if parent, _ := c.SettingNamed(devices.SettingParent).Ref(); parent.Path != p.Path {
			return nil
		}
		return &model.Error{
			Kind: model.KindConflict, Detail: p.Path.Base() + " is the parent of a device with pending work, such as timed overrides",
			Remedy: "unset that device's parent first",
		}
	})
}
