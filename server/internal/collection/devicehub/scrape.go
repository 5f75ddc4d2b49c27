package devicehub

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/droppedseries"
	"banyan/store"
	"banyan/tree"
)

// lingerFor is the minimum time for which a series that has left its target keeps its context. A
// query that does not see that scrape yet must still find it.
const lingerFor = 5 * time.Second

// scrapeTarget tracks how the series of a scraped device change. The hub's mu guards it.
type scrapeTarget struct {
	grew bool // the running scrape has added or changed a series
	// leaving has the series, and folders of them, that are to be removed, each with the earliest time.
	// That time is zero until the end of the first scrape that lacks them.
	leaving map[model.Path]time.Time

	// kept names all of the device's children, as long as the tree's change number is keptAt.
	kept   []string
	keptAt uint64
}

var _ devices.ScrapeSink = (*contextSink)(nil)

// BeginScrape tells history of a scrape. Its end removes the series that have lingered long enough.
func (p *contextSink) BeginScrape() (at model.Time, end func()) {
	h := p.hub
	h.mu.Lock()
	s := p.slots.Load()
	if s == nil || h.history == nil {
		h.mu.Unlock()
		return model.TimeOf(time.Now()), func() {}
	}
	t := cmp.Or(h.scraped[s.path], &scrapeTarget{leaving: map[model.Path]time.Time{}})
	h.scraped[s.path] = t
	h.mu.Unlock()

	at, recorded := h.history.BeginScrape(s.path)
	return at, func() {
		grew, due := h.endScrape(t)
		changed, err := p.storeLeftOut(s.path, at)
		if err != nil {
			h.log.Warn("cannot store which series a target leaves out", "path", s.path, "error", err)
		}
		recorded(grew || changed) // other nodes must have the period first

		if err := p.remove(due); err != nil {
			h.log.Warn("cannot remove the series that a target no longer has", "path", s.path, "error", err)
			return
		}

		h.mu.Lock()
		defer h.mu.Unlock()
		for _, path := range due {
			delete(t.leaving, path)
		}
	}
}

// storeLeftOut stores which series a scrape has left out, if that has changed. Series that it no
// longer leaves out are still missing in queries that do not see the scrape yet.
func (p *contextSink) storeLeftOut(device model.Path, at model.Time) (changed bool, err error) {
	target, err := device.Child(devices.SegmentScrapeTarget)
	live, _ := p.hub.tree.Read(model.Address{Path: target, Name: devices.LeftOutMetrics.Name})
	if err != nil || live.Sample.Source != at { // the scrape was cancelled
		return false, err
	}

	report := droppedseries.Report{Series: devices.LeftOut(live.Sample.Value.Text()), From: at.Std().UnixMilli(), Ended: live.Sample.Owner.Std().Add(lingerFor).UnixMilli()}
	changes, err := report.Changes(p.hub.tree, target, p.hub.commits.NewID)
	if err != nil {
		return false, err
	}
	return len(changes) > 0, p.hub.commitChildren(changes, p.id)
}

// endScrape starts the linger time of the series that this scrape lacked, and returns those whose
// time is over.
func (h *Hub) endScrape(t *scrapeTarget) (grew bool, due []model.Path) {
	h.mu.Lock()
	defer h.mu.Unlock()

	now := time.Now()
	for path, at := range t.leaving {
		if at.IsZero() {
			t.leaving[path] = now.Add(lingerFor)
		} else if now.After(at) {
			due = append(due, path)
		}
	}

	grew = t.grew
	t.grew = false
	return grew, due
}

// keptAlready reports whether Keep has nothing to do. A scrape lists hundreds of metrics, which are
// nearly always those of the scrape before.
func (p *contextSink) keptAlready(device model.Path, change uint64, segments []string) bool {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()

	t, b := h.scraped[device], h.pendingByParent.Get(p.id)
	if t == nil || b == nil || len(b.children) > 0 {
		return false
	}
	return t.keptAt == change && slices.Equal(t.kept, segments)
}

// noteKept is called when Keep has found nothing to remove.
func (h *Hub) noteKept(device model.Path, change uint64, segments []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.scraped[device]; t != nil {
		t.kept = append(t.kept[:0], segments...)
		t.keptAt = change
	}
}

// targetOf returns the scraped device that has a metric or series at a path, or nil. mu is held.
func (h *Hub) targetOf(path model.Path) *scrapeTarget {
	return cmp.Or(h.scraped[path.Parent()], h.scraped[path.Parent().Parent()])
}

// linger marks the scraped series at or below a path as absent, and leaves their removal to a later
// scrape. It returns false if there are none.
func (h *Hub) linger(path model.Path) bool {
	h.mu.Lock()
	t := h.targetOf(path)
	h.mu.Unlock()
	if t == nil {
		return false
	}

	runs := map[model.Path]tree.SlotRun{}
	h.tree.Walk(path, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == devices.KindScraped {
			runs[c.Path] = c.Slots
		}
		return true
	})
	if len(runs) == 0 {
		return false
	}

	var batch tree.Batch
	markQuality(h.tree, slices.Collect(maps.Values(runs)), devices.QualityAbsent, &batch)
	h.tree.Publish(&batch)

	h.mu.Lock()
	defer h.mu.Unlock()
	due := t.leaving[path]
	for series := range runs { // they are removed with their folder
		delete(t.leaving, series)
	}
	t.leaving[path] = due
	return true
}

// claimChild is called before a device makes or changes a child. One that lingers stays if it is the
// same series, and is removed if another needs its path.
func (p *contextSink) claimChild(path model.Path, label string) error {
	h := p.hub
	lingers := false
	h.mu.Lock()
	if t := h.targetOf(path); t != nil {
		t.grew = true
		_, lingers = t.leaving[path]
		delete(t.leaving, path)
	}
	h.mu.Unlock()
	if !lingers {
		return nil
	}

	if c, _ := h.tree.Lookup(path); c.Label == label {
		return nil
	}
	return p.remove([]model.Path{path})
}

// remove removes descendants of this context, with all below them.
func (p *contextSink) remove(paths []model.Path) error {
	var changes []store.Change
	for _, path := range paths {
		if c, exists := p.hub.tree.Lookup(path); exists && controller.Own(&c) {
			changes = append(changes, store.Remove{Target: controller.Target(&c), Below: true})
		}
	}

	for batch := range slices.Chunk(changes, 1000) {
		if err := p.hub.commitChildren(batch, p.id); err != nil {
			return err
		}
	}
	return nil
}
