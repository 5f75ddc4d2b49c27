package history

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
)

// The record of the origin. It is in node.db, so that it outlives history.db and is in every backup.
const spaceOrigin, keyOrigin = "history", "origin"

// maxEarlierLosses is how many losses are remembered besides the latest, whose range includes them.
// They apply again if the file of the latest loss is restored.
const maxEarlierLosses = 7

// origin is what a node knows about its history even without history.db: when it began, and when it was lost.
type origin struct {
	// Since is the node's first start or its oldest import, or 1 if an earlier release has recorded before that.
	Since  int64          `json:"since"`
	Losses []archive.Loss `json:"losses,omitempty"`
	// Imported is just before the oldest import, or 0.
	Imported int64 `json:"imported,omitempty"`

	mu             sync.Mutex // guards all fields, since imports change them too
	known, unsaved bool
}

// startOrigin notices a missing history.db before anything creates it. A full disk does not keep the
// node from starting: runOrigin tries again.
func (h *History) startOrigin(ctx context.Context) error {
	stored, found, err := h.cfg.Store.Record(ctx, spaceOrigin, keyOrigin)
	if err != nil {
		return err
	}
	h.origin.known = found && json.Unmarshal(stored, &h.origin) == nil
	h.archive.SetLosses(h.origin.Losses)
	if h.cfg.Cluster == nil {
		info, err := os.Stat(filepath.Join(h.cfg.Dir, "history.db"))
		h.noteStart(os.IsNotExist(err) || err == nil && info.Size() == 0, h.cfg.Now().UnixMilli())
		h.saveOrigin(ctx)
	}
	if len(h.origin.Losses) == 0 && h.cfg.Cluster == nil {
		return nil
	}
	return h.loadAdditions(ctx)
}

// runOrigin does the check of startOrigin for the leader of a cluster, which always has a file and
// must open it to see whether it is empty. On a single node it forgets the losses whose file was restored.
func (h *History) runOrigin(ctx context.Context) error {
	if h.cfg.Cluster != nil {
		for h.archive.Replica().Ready(ctx) != nil {
			if !backoff.Sleep(ctx, time.Second) {
				return nil
			}
		}
		runs := h.archive.Replica().Runs() // the one that it has just begun is among them
		h.noteStart(len(runs) == 1, runs[0].Start)
	} else if len(h.origin.Losses) > 0 && h.archive.Open(ctx) == nil {
		h.noteStart(false, 0)
	}
	for !h.saveOrigin(ctx) && backoff.Sleep(ctx, statusEvery) {
	}
	<-ctx.Done()
	return nil
}

// noteStart updates the origin for a start at a time. empty says that no history was found.
func (h *History) noteStart(empty bool, at int64) {
	defer h.forgetRemoved() // their gaps may have changed
	o, epoch := &h.origin, h.cfg.Store.Epoch().Ordinal
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case !o.known && empty:
		o.Since, o.unsaved = at, true
	case !o.known:
		o.Since, o.unsaved = 1, true
	case empty && h.archive.RecordsBefore(epoch):
		loss := archive.Loss{From: o.Since, Until: at, Epoch: epoch, Member: h.cfg.Cluster != nil, Imported: o.Imported}
		if !loss.Member {
			o.Losses = o.Losses[max(0, len(o.Losses)-maxEarlierLosses):]
			h.cfg.Log.Warn("history.db is missing: the time before this start is a gap")
		}
		o.Losses = append(slices.Clip(o.Losses), loss)
		o.unsaved = true
	case slices.ContainsFunc(o.Losses, h.archive.Found):
		o.Losses = slices.DeleteFunc(slices.Clone(o.Losses), h.archive.Found)
		o.unsaved = true
	}
	h.archive.SetLosses(o.Losses)
}

// noteImport moves the origin back to the oldest of some imported points, so that a loss covers them.
func (h *History) noteImport(ctx context.Context, points []archive.Point) {
	h.origin.mu.Lock()
	for _, p := range points {
		if before := max(1, p.Time-1); before < h.origin.Imported || h.origin.Imported == 0 { // a gap at its very time would hide it in a copy
			h.origin.Since = min(h.origin.Since, before)
			h.origin.Imported, h.origin.unsaved = before, true
		}
	}
	h.origin.mu.Unlock()
	h.saveOrigin(ctx)
}

func (h *History) saveOrigin(ctx context.Context) (saved bool) {
	h.origin.mu.Lock()
	defer h.origin.mu.Unlock()
	if h.origin.unsaved {
		value, _ := json.Marshal(&h.origin) // it has only numbers
		_, err := h.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.PutRecord{Space: spaceOrigin, Key: keyOrigin, Value: value}}})
		h.origin.unsaved = err != nil
		if err != nil {
			h.cfg.Log.Debug("the beginning of history cannot be stored yet", "error", err)
		}
	}
	return !h.origin.unsaved
}
