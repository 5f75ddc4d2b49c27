package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// A removed context can lack whole series: history.db was lost, or a limit kept them out. No series is
// left to show that gap, so the list of removed series has an entry for it, which gets the rights and
// the tags of the context and reaches every tier. To an older consumer it is a series of bytes without samples.

const gapPrefix = "banyan_gap_"

// IsGap reports whether the entry is no series, but a time for which series at and below its context are missing.
func (r *Removed) IsGap() bool {
	return r.Variable.Type == model.TypeBytes && strings.HasPrefix(r.Variable.Name, gapPrefix)
}

// LeftOut describes the series of a gap that a limit has caused. It is empty if history was lost.
func (r *Removed) LeftOut() devices.LeftOut { return devices.LeftOut(r.Variable.Unit) }

// removedGaps returns the gaps of this node's removed contexts at and below some paths.
func (h *History) removedGaps(ctx context.Context, below []model.Path) (found []Removed, err error) {
	loss, f := h.archive.LatestLoss(), &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := h.loadFormer(ctx); err != nil {
		return nil, err
	}

	for text := range f.sources {
		was := f.known[text]
		if was.Kind == "" {
			delete(f.sources, text)
			continue
		}
		if was.LeftOut == nil && loss.Epoch == 0 {
			continue
		}
		path, _ := model.ParsePath(text) // this node has written both
		id, _ := model.ParseContextID(was.ID)
		if !slices.ContainsFunc(below, func(p model.Path) bool { return p.Contains(path) }) {
			continue
		}

		add := func(name string, series devices.LeftOut, from, until int64) {
			key := archive.Key{Address: model.Address{Path: path, Name: gapPrefix + name}, Kind: was.Kind, Type: model.TypeBytes, Context: id}
			found = appendRemoved(found, archive.Ended{Key: key, Unit: string(series), From: from, Until: until}, nil)
		}
		for i, p := range was.LeftOut {
			add(fmt.Sprint(i), p.Series, p.From, cmp.Or(p.Until, was.Removed))
		}
		if was.Identity != "" && id.Epoch.Ordinal < loss.Epoch {
			add("lost", "", loss.From, min(loss.Until, was.Removed))
		}
	}
	return found, nil
}

// withoutCopiedLosses drops the gaps of lost history for the devices of which this node has a copy.
// copies are in the order of their addresses.
func withoutCopiedLosses(list, copies []Removed) []Removed {
	return slices.DeleteFunc(list, func(r Removed) bool {
		if !r.IsGap() || r.LeftOut() != "" {
			return false
		}
		first, _ := slices.BinarySearchFunc(copies, model.Address{Path: r.Context.Path}, compareAddress)
		return first < len(copies) && r.Context.Path.Contains(copies[first].Context.Path)
	})
}
