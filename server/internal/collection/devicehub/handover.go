package devicehub

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/batchid"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// This file has what the old and the new owner of a device do for its handover.

const (
	// handedOverSpace has the devices.Identity of each device that a handover has removed, by its path, until
	// another device is created there.
	handedOverSpace = "devices-handed-over"

	// Row keys wait in memory for the device that a handover is about to create.
	maxExpectedKeys = 100
	expectKeysFor   = 5 * time.Minute
)

// keyNotes begin the names of the notes that tie the parts of a device to their paths.
var keyNotes = []string{"rows of ", "former names"}

func isKeyNote(name string) bool {
	return slices.ContainsFunc(keyNotes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// expectedKeys are the key notes of a device that does not exist yet.
type expectedKeys struct {
	byName map[string]json.RawMessage
	until  time.Time
}

// checkHandedOver stores that a handover removes a device, and refuses a fleet assignment that would create
// it again. Only the owner can do that for the assignments of every tier.
func (h *Hub) checkHandedOver(ctx context.Context, p *controller.Proposal) error {
	key := p.Path.String()
	if p.Op == controller.OpRemove && p.Source == batchid.Handover {
		p.Also = append(p.Also, store.PutRecord{Space: handedOverSpace, Key: key, Value: []byte(devices.Identity(p.Schema, p.After))})
	}
	if p.Op != controller.OpCreate {
		return nil
	}

	identity, found, err := h.store.Record(ctx, handedOverSpace, key)
	switch {
	case !found:
		return err
	case p.Source == batchid.Assignment && string(identity) == devices.Identity(p.Schema, p.After):
		return &model.Error{
			Kind: model.KindUnsupported, Detail: "this device was handed over to another node, and would be polled twice",
			Remedy: "take it out of the assignment's file, or create it at the site yourself",
		}
	}
	p.Also = append(p.Also, store.DeleteRecord{Space: handedOverSpace, Key: key})
	return nil
}

// RowKeys encodes the key notes of a device, for ExpectRowKeys. It returns nil if there are none.
func (h *Hub) RowKeys(ctx context.Context, device model.ContextID) ([]byte, error) {
	prefix := device.String() + " "
	h.notes.mu.Lock()
	keys := slices.Collect(maps.Keys(h.notes.unsaved))
	h.notes.mu.Unlock()
	err := h.store.Records(ctx, noteSpace, prefix, func(key string, _ []byte) error {
		keys = append(keys, key)
		return nil
	})

	byName := map[string]json.RawMessage{}
	for _, key := range keys {
		if name, isOwn := strings.CutPrefix(key, prefix); isOwn && isKeyNote(name) {
			var note json.RawMessage
			h.contextSink(device).ReadNote(name, &note)
			byName[name] = note
		}
	}
	if err != nil || len(byName) == 0 {
		return nil, err
	}
	return json.Marshal(byName)
}

// ExpectRowKeys gives a result of RowKeys to the device that is created next at a path, before its first poll.
func (h *Hub) ExpectRowKeys(path model.Path, data []byte) error {
	const maxNotes, maxNameBytes = 1000, 200
	keys := expectedKeys{until: time.Now().Add(expectKeysFor)}
	err := json.Unmarshal(data, &keys.byName)
	isInvalid := func(name string) bool { return !isKeyNote(name) || len(name) > maxNameBytes }
	if err != nil || len(keys.byName) > maxNotes || slices.ContainsFunc(slices.Collect(maps.Keys(keys.byName)), isInvalid) {
		return invalid.Input("", "the row keys are malformed, or of more than %d tables", maxNotes)
	}
	if _, exists := h.tree.Lookup(path); exists {
		return model.Errorf(model.KindExists, "row keys are only for a device that is yet to be created")
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.expected, func(_ model.Path, other expectedKeys) bool { return time.Now().After(other.until) })
	if len(h.expected) >= maxExpectedKeys {
		return model.Errorf(model.KindExhausted, "row keys are waiting for %d devices already", maxExpectedKeys)
	}
	h.expected[path] = keys
	return nil
}

// adoptRowKeys makes the expected keys notes of a new device. The caller holds the hub's mu.
func (h *Hub) adoptRowKeys(device *tree.Context) {
	if keys := h.expected[device.Path]; time.Now().Before(keys.until) {
		for name, note := range keys.byName {
			h.notes.write(device.ID, name, note)
		}
	}
	delete(h.expected, device.Path)
}
