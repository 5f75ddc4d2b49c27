package receiver

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/store"
	"banyan/tree"
)

// A twin is the series that held a metric's samples while standard_names was off. maxTwins bounds
// the twins of one series, which gets another if the setting is switched after its sender restarts.
const maxTwins = 16

// markTwins marks the series that are twins already, after they were loaded.
func (x *index) markTwins(contexts []tree.Context) {
	twins := map[model.Path]bool{}
	for i := range contexts {
		for _, segment := range history.TwinsOf(contexts[i].SettingNamed(history.SettingTwins).Text()).Segments {
			if path, err := contexts[i].Path.Parent().Child(segment); err == nil {
				twins[path] = true
			}
		}
	}
	for _, s := range x.series {
		s.isTwin = twins[s.key.Path]
	}
}

// linkTwins stores which series continue others after standard_names was switched, so that queries
// on every tier can join them. predecessors is by the index in the batch.
func (x *index) linkTwins(ctx context.Context, receiver *tree.Context, batch *wire.Batch, found []*series, predecessors map[int]*series) error {
	var changes []store.Change
	for i := 0; i < len(found) && len(predecessors) > 0; i++ {
		from := predecessors[i]
		to := found[i]
		at := timeOf(&batch.Series[i])
		if from == nil || to == nil {
			continue
		}
		if from.tail.Time > to.tail.Time && isPlausible(at, x.cfg.Now().UnixMilli()) {
			changes = x.appendLink(changes, from, to, at)
		}
	}

	for part := range slices.Chunk(changes, perCommit) {
		if err := x.commit(ctx, receiver, part); err != nil {
			x.series = nil // the commit may have been made
			return err
		}
	}
	return nil
}

// appendLink appends the change that records that the series to continues the series from. The link
// is stored with whichever of them has the standard name.
func (x *index) appendLink(changes []store.Change, from, to *series, at int64) []store.Change {
	standard, twin, current := to, from, ""
	if to.standard == "" {
		standard = from
		twin = to
		current = to.key.Path.Base()
	}
	c, exists := x.cfg.Tree.Lookup(standard.key.Path)
	if !exists || c.Schema.SettingIndex(history.SettingTwins) < 0 {
		return changes
	}

	link := history.TwinsOf(c.SettingNamed(history.SettingTwins).Text())
	if segment := twin.key.Path.Base(); !slices.Contains(link.Segments, segment) {
		if twin.isTwin { // of another series
			return changes
		}
		link.Segments = append(link.Segments[max(0, len(link.Segments)+1-maxTwins):], segment)
	}
	twin.isTwin = true
	link.First = min(cmp.Or(link.First, at), at)
	link.Last = max(link.Last, at, from.tail.Time)
	link.Current = current

	encoded, _ := json.Marshal(link) // texts and integers always encode
	setting := store.Setting{Name: history.SettingTwins, Value: model.String(string(encoded))}
	return append(changes, store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{setting}})
}
