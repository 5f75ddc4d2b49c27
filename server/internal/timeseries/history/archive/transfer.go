package archive

import (
	"bytes"
	"context"
	"encoding/gob"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// A page of a transfer ends at either limit.
const (
	transferPoints = 20_000
	transferSeries = 256
)

// TransferCursor is where the transfer of a subtree's history to another node continues. The zero value is
// its start.
type TransferCursor struct {
	Key  string `json:"key,omitempty"`  // of the next series
	From int64  `json:"from,omitempty"` // where that continues, if it was begun
}

// ReadTransfer returns the next page of everything that is stored below a path since a time: samples, gaps,
// corrections, units and rollups. next is zero after the last page.
func (a *Archive) ReadTransfer(ctx context.Context, below model.Path, since int64, at TransferCursor) (page []byte, next TransferCursor, err error) {
	first, until := keysBelow(below)
	keys, err := member{a}.Keys(ctx, max(first, at.Key), until)
	if err != nil {
		return nil, next, err
	}

	var parts []ship.Swept
	for cost := 0; len(keys) > 0 && next.Key == ""; keys = keys[1:] {
		if cost >= transferPoints || len(parts) >= transferSeries {
			next.Key = keys[0]
			break
		}
		from := max(since, 1)
		part := ship.Swept{Key: keys[0], From: from}
		if keys[0] == at.Key {
			from = max(from, at.From)
		}
		if next.From, err = (member{a}).Scan(ctx, &part, from, 1<<62, transferPoints-cost); err != nil {
			return nil, next, err
		}
		if next.From != 0 {
			next.Key = keys[0]
		}

		parts = append(parts, part)
		cost += 1 + (len(part.Days)+len(part.Hours))/32
		for _, p := range part.Points {
			cost += Point(p).Cost()
		}
	}

	var encoded bytes.Buffer
	err = gob.NewEncoder(&encoded).Encode(parts)
	return encoded.Bytes(), next, err
}

// StoreTransfer merges a page of another node's ReadTransfer into the series below a path, and returns once
// it is on disk. It may be repeated. newIDs returns the IDs that contexts have at this node.
func (a *Archive) StoreTransfer(ctx context.Context, below model.Path, page []byte, newIDs func([]model.ContextID) ([]model.ContextID, error)) error {
	var parts []ship.Swept
	if err := gob.NewDecoder(bytes.NewReader(page)).Decode(&parts); err != nil || len(parts) == 0 {
		return err
	}
	keys := make([]Key, len(parts))
	ids := make([]model.ContextID, len(parts))
	for i := range parts {
		key, err := disk.ParseKey(parts[i].Key)
		if err != nil || !below.Contains(key.Path) {
			return model.Errorf(model.KindInvalid, "a series is not below %s", below)
		}
		keys[i], ids[i] = key, key.Context
	}
	ids, err := newIDs(ids)
	if err != nil {
		return err
	}

	additions := make([]Addition, len(parts))
	for i := range parts {
		keys[i].Context = ids[i]
		parts[i].Key = keys[i].Text()
		additions[i] = Addition{Key: &keys[i], Points: convert[Point](parts[i].Points), Corrections: parts[i].Corrections}
	}
	defer a.shipInsert(additions)()
	return member{a}.Merge(ctx, parts, 0)
}
