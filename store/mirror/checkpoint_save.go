package mirror

import (
	"banyan/model"
	wire "banyan/proto"
	"banyan/tree"
)

// savedContext is the state of a context at its last save.
type savedContext struct {
	change uint64
	newest uint64 // the version of its newest sample
	values int    // highest number of variables with a value, so that an intermittent one is new only once
}

// saveJob is the state of one save, with its reusable buffers. In its maps, the nil mirror stands
// for values.db.
type saveJob struct {
	// mounts is read when the save begins, so that a newer mirror cannot get an older one's values.
	mounts     map[model.Path]*Mirror
	urgent     map[model.ContextID]bool
	complete   map[*Mirror]bool // the files that get all their new samples in this save
	incomplete map[*Mirror]bool // the files that still lack samples after this save
	contexts   []tree.Context
	latest     tree.Run // values from before an owner's restart are saved as stale
	packed     wire.Samples
	compress   bool
	encoded    []byte // packed, before it is compressed
	bodies     []byte
	rows       map[*Mirror][]sampleRow
}

// saveSome writes contexts that have new samples since the last complete save: all of them, or those
// that cannot wait.
func (c *Checkpoint) saveSome(all bool, urgent map[model.ContextID]bool) {
	s := &saveJob{
		mounts: c.cfg.Mirrors.byPath(), urgent: urgent, compress: c.mayCompress != nil && c.mayCompress(),
		complete: map[*Mirror]bool{nil: all}, incomplete: map[*Mirror]bool{}, rows: map[*Mirror][]sampleRow{},
	}
	for _, m := range s.mounts {
		s.complete[m] = m.takeOutage() || all
	}
	head := c.cfg.Tree.Head()
	if head == c.since {
		return
	}

	full := false
	for at, more := tree.Index(0), true; more; more = at != 0 {
		s.contexts, at = c.cfg.Tree.LatestSince(at, c.since, saveChunk, s.contexts, &s.latest)
		c.pack(s)
		full = c.write(s) || full
	}

	for _, m := range s.mounts {
		_, written := s.rows[m]
		m.noteSaved(written, s.incomplete[m])
	}
	c.retry = full || c.retry && !all
	if len(s.incomplete) == 0 {
		c.since = head
	}
}

// write stores the packed rows, and reports whether the disk was full.
func (c *Checkpoint) write(s *saveJob) (full bool) {
	for m, rows := range s.rows {
		to := c.cfg.Mirrors.values.write
		if m != nil {
			to = m.saveSamples
		}
		if len(rows) > 0 && to(rows) {
			full = true
			s.incomplete[m] = true
		}
		s.rows[m] = rows[:0]
	}
	s.bodies = s.bodies[:0]
	return full
}

// pack encodes the latest samples of the contexts that are due, grouped by file.
func (c *Checkpoint) pack(s *saveJob) {
	next := 0 // index in latest, whose slots are in context order
	for i := range s.contexts {
		current, first := &s.contexts[i], next
		for next < len(s.latest.Slots) && s.latest.Slots[next]-current.Slots.First < tree.Slot(current.Slots.Count) {
			next++
		}
		m, path, known := fileOf(current, s.mounts)
		if !known || first == next {
			continue
		}

		saved := c.savedOf(current)
		values, newest := summarize(&s.latest, first, next)
		if current.Change == saved.change {
			if newest == saved.newest && !c.retry {
				continue
			}
			if due := s.complete[m] || s.urgent[current.ID] || values > saved.values; !due {
				s.incomplete[m] = true
				continue
			}
			values = max(values, saved.values)
		}
		*saved = savedContext{change: current.Change, newest: newest, values: values}

		s.packed.Reset()
		for n := first; n < next; n++ {
			addLatest(&s.packed, &s.latest, n, uint32(s.latest.Slots[n]-current.Slots.First))
		}
		begin := len(s.bodies)
		s.appendBody()
		s.rows[m] = append(s.rows[m], sampleRow{path, current.ID, current.Schema.Hash, s.bodies[begin:len(s.bodies):len(s.bodies)]})
	}
}

// appendBody adds the packed samples to bodies. Earlier rows keep the old array if that is reallocated.
func (s *saveJob) appendBody() {
	if !s.compress {
		s.bodies = s.packed.Append(s.bodies)
		return
	}
	s.encoded = s.packed.Append(s.encoded[:0])
	s.bodies = appendCompressed(s.bodies, s.encoded)
}

func (c *Checkpoint) savedOf(target *tree.Context) *savedContext {
	if missing := int(target.Index) + 1 - len(c.saved); missing > 0 {
		c.saved = append(c.saved, make([]savedContext, missing)...)
	}
	return &c.saved[target.Index]
}

// summarize returns how many of a range of samples have a value, and the version of the newest.
func summarize(latest *tree.Run, from, to int) (values int, newest uint64) {
	for i := from; i < to; i++ {
		if latest.Quality[i]&tree.NoValue == 0 {
			values++
		}
		newest = max(newest, latest.Versions[i])
	}
	return values, newest
}

func addLatest(packed *wire.Samples, latest *tree.Run, i int, index uint32) {
	if latest.Boxed != nil && !latest.Boxed[i].IsNone() {
		packed.Boxed = append(packed.Boxed, wire.Boxed{Index: len(packed.Keys), Value: latest.Boxed[i]})
	}
	packed.Keys = append(packed.Keys, index+1)
	packed.Bits = append(packed.Bits, latest.Bits[i])
	packed.Source = append(packed.Source, latest.Source[i])
	packed.Owner = append(packed.Owner, latest.Owner[i])
	packed.Quality = append(packed.Quality, latest.Quality[i])
}

// fileOf returns the mirror that stores a context's samples (nil for values.db), and its path
// there. known is false for a mirrored context whose mount has no mirror.
func fileOf(target *tree.Context, mounts map[model.Path]*Mirror) (m *Mirror, path model.Path, known bool) {
	if len(target.Route) == 0 {
		return nil, target.Path, true
	}
	for above := target.Path; ; above = above.Parent() {
		if m := mounts[above]; m != nil {
			below, _ := above.Below(target.Path)
			return m, below, true
		}
		if above.IsRoot() {
			return nil, model.Path{}, false
		}
	}
}
