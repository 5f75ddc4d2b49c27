package peering

import (
	"slices"

	"banyan/model"
	"banyan/tree"
)

// MoveTo moves the mirrored contexts to another mount point in one change of the tree. Their last
// values are kept as stale, so that a site which is moved while unreachable stays visible. No
// session may be using the mirror, and it must not be used again: pass the returned rows to
// NewMirror. If the new point is not free, or a path would be too long, nothing is moved and the
// result is false.
func (m *Mirror) MoveTo(mount model.Path) (rows []Row, moved bool) {
	live, from := m.cfg.Tree, m.cfg.Mount
	relocate := func(path model.Path) (model.Path, bool) {
		rest, inside := from.Below(path)
		joined, err := mount.Join(rest)
		return joined, inside && err == nil
	}
	if occupied, _ := live.Snapshot(mount); len(occupied) > 0 {
		return nil, false
	}

	contexts, _ := live.Snapshot(from)
	var puts []tree.Put
	var removals []tree.Removal
	var last [][]model.Sample
	for i := range contexts {
		c := &contexts[i]
		rest, _ := from.Below(c.Path)
		known := m.find(c.ID, rest)
		if known == nil {
			continue
		}
		path, fits := relocate(c.Path)
		if !fits {
			return nil, false
		}

		settings := slices.Clone(c.Settings)
		for j := range settings {
			settings[j] = translate(settings[j], relocate)
		}
		rows = append(rows, Row{ID: c.ID, Path: rest, Label: c.Label, Schema: c.Schema, Settings: settings, Version: c.Version, Change: known.change, Route: c.Route, Extra: c.Extra})
		puts = append(puts, tree.Put{ID: c.ID, Path: path, Label: c.Label, Schema: c.Schema, Settings: settings, Version: c.Version, Route: c.Route, Extra: c.Extra})
		removals = append(removals, tree.Removal{Path: c.Path, Version: c.Version})
		last = append(last, lastValues(live, c, relocate))
	}

	live.SetOverlay(tree.Overlay{Path: mount, Since: m.place.Heard, Hop: m.hopLabel(), Nodes: m.ends()})
	live.Apply(puts, removals)
	live.ReplaceOverlays(func(o tree.Overlay) bool { return from.Contains(o.Path) }, nil)

	var batch tree.Batch
	for i := range puts {
		rows[i].Local = puts[i].Number
		batch.Reset()
		for j, sample := range last[i] {
			if sample.Source != 0 {
				batch.Add(puts[i].Slots.First+tree.Slot(j), sample)
			}
		}
		live.Publish(&batch)
	}
	return rows, true
}

// lastValues returns the last sample of each variable of a context, with good ones marked stale.
func lastValues(live *tree.Tree, c *tree.Context, relocate func(model.Path) (model.Path, bool)) []model.Sample {
	samples := make([]model.Sample, len(c.Schema.Variables))
	for i := range samples {
		reading, _ := live.Read(model.Address{Path: c.Path, Name: c.Schema.Variables[i].Name})
		sample := reading.Sample
		sample.Value = translate(sample.Value, relocate)
		if sample.Quality.Level == model.Good {
			sample.Quality = model.QualityStale
		}
		samples[i] = sample
	}
	return samples
}
