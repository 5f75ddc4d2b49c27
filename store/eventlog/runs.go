package eventlog

import (
	"encoding/binary"
	"iter"
	"runtime"
	"slices"
	"sort"

	"banyan/model"
)

// run is a row of the runs table: a range of keys whose events come from one source, in number
// order.
type run struct {
	from, to    model.EventKey
	origin      model.NodeID
	epoch       model.Epoch
	first, last uint64
}

func (r *run) source() model.EventSource { return model.EventSource{Origin: r.origin, Epoch: r.epoch} }

// runList holds a segment's runs in key order. If a thousand nodes' events are interleaved, each
// event is its own run, and a segment has over a million. So all but the last are packed into about
// 12 bytes each.
type runList struct {
	sources []model.EventSource
	ranges  []span                       // lowest and highest number of each source
	ordinal map[model.EventSource]uint64 // position of each source in sources
	packed  []byte
	blocks  runBlocks
	count   int // number of packed runs
	newest  run // the newest run; its from is 0 if there is none

	scratch string   // the name under which seal creates its file
	mapped  *mapping // holds packed and blocks once they have left the heap; otherwise nil
}

// runBlock locates a group of runsInBlock runs, which are unpacked together.
type runBlock struct {
	from model.EventKey // first key
	at   int            // offset in packed
}

// runBlocks is a list of runBlock, encoded so that it can be stored in a file.
type runBlocks []byte

const (
	runsInBlock   = 16
	runBlockBytes = 16
	// maxHeapRunBytes is the size up to which the runs of a sealed segment stay on the heap.
	maxHeapRunBytes = 16 << 10
)

func (b runBlocks) len() int { return len(b) / runBlockBytes }

func (b runBlocks) at(i int) runBlock {
	b = b[i*runBlockBytes:]
	return runBlock{model.EventKey(binary.LittleEndian.Uint64(b)), int(binary.LittleEndian.Uint64(b[8:]))}
}

func (b runBlocks) with(next runBlock) runBlocks {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(next.from)), uint64(next.at))
}

// put adds a run, or extends the last one.
func (l *runList) put(r run) {
	if l.newest.from != 0 && l.newest.from != r.from {
		l.pack(&l.newest)
	}
	l.newest = r
}

func (l *runList) pack(r *run) {
	source, known := l.ordinal[r.source()]
	if !known {
		if l.ordinal == nil {
			l.ordinal = map[model.EventSource]uint64{}
		}
		source = uint64(len(l.sources))
		l.sources = append(l.sources, r.source())
		l.ranges = append(l.ranges, span{r.first, r.last})
		l.ordinal[r.source()] = source
	}
	reach := &l.ranges[source]
	reach.first = min(reach.first, r.first)
	reach.last = max(reach.last, r.last)
	if l.count%runsInBlock == 0 {
		l.blocks = l.blocks.with(runBlock{r.from, len(l.packed)})
	}
	l.count++
	for _, n := range [...]uint64{uint64(r.from - l.blocks.at(l.blocks.len()-1).from), uint64(r.to - r.from), source, r.first, r.last - r.first} {
		l.packed = binary.AppendUvarint(l.packed, n)
	}
}

// unpack reads the run at an offset in packed, given its block's first key, and returns the next
// offset.
func (l *runList) unpack(at int, block model.EventKey) (r run, next int) {
	var n [5]uint64
	for i := range n {
		var size int
		n[i], size = binary.Uvarint(l.packed[at:])
		at += size
	}
	r.from = block + model.EventKey(n[0])
	r.to = r.from + model.EventKey(n[1])
	r.first = n[3]
	r.last = n[3] + n[4]
	r.origin, r.epoch = l.sources[n[2]].Origin, l.sources[n[2]].Epoch
	return r, at
}

// seal is called when no more runs will be added. A long list moves from the heap into a mapped file,
// so that memory does not grow with the number of sealed segments. If the file cannot be written, as
// on a full disk, the list stays on the heap and works as before.
func (l *runList) seal() {
	if l.mapped != nil {
		return
	}
	l.sources = slices.Clone(l.sources)
	l.ranges = slices.Clone(l.ranges)
	l.ordinal = nil
	if len(l.packed) > maxHeapRunBytes {
		if m, err := newMapping(l.scratch, l.blocks, l.packed); err == nil {
			l.mapped = m
			l.packed = m.data[len(l.blocks):]
			l.blocks = m.data[:len(l.blocks)]
			return
		}
	}
	l.packed = slices.Clone(l.packed)
	l.blocks = slices.Clone(l.blocks)
}

// bounds returns the first and last key, or zeros if there is no run.
func (l *runList) bounds() (first, last model.EventKey) {
	defer runtime.KeepAlive(l.mapped)
	if len(l.blocks) > 0 {
		return l.blocks.at(0).from, l.newest.to
	}
	return l.newest.from, l.newest.to
}

// beginnings yields each source's lowest number. A source may appear twice.
func (l *runList) beginnings() iter.Seq2[model.EventSource, uint64] {
	return func(yield func(model.EventSource, uint64) bool) {
		for i, source := range l.sources {
			if !yield(source, l.ranges[i].first) {
				return
			}
		}
		if l.newest.from != 0 {
			yield(l.newest.source(), l.newest.first)
		}
	}
}

// all yields the runs in key order.
func (l *runList) all() iter.Seq[run] { return l.since(0) }

// since yields the runs that end at or after a key.
func (l *runList) since(key model.EventKey) iter.Seq[run] {
	return func(yield func(run) bool) {
		read := 0
		defer func() { l.mapped.done(read) }()
		block := max(sort.Search(l.blocks.len(), func(i int) bool { return l.blocks.at(i).from > key })-1, 0)
		for ; block < l.blocks.len(); block++ {
			begin, end := l.blocks.at(block), len(l.packed)
			if block+1 < l.blocks.len() {
				end = l.blocks.at(block + 1).at
			}
			read += end - begin.at
			for at := begin.at; at < end; {
				var r run
				if r, at = l.unpack(at, begin.from); r.to >= key && !yield(r) {
					return
				}
			}
		}
		if l.newest.from != 0 && l.newest.to >= key {
			yield(l.newest)
		}
	}
}

// within yields the runs that overlap the span that spanOf gives for their source. It skips the scan
// if no source overlaps.
func (l *runList) within(spanOf func(model.EventSource) span) iter.Seq[run] {
	touches := func(of model.EventSource, reach span) bool {
		m := spanOf(of)
		return reach.first <= m.last && reach.last >= m.first
	}
	return func(yield func(run) bool) {
		some := l.newest.from != 0 && touches(l.newest.source(), span{l.newest.first, l.newest.last})
		for i := 0; i < len(l.sources) && !some; i++ {
			some = touches(l.sources[i], l.ranges[i])
		}
		if !some {
			return
		}
		for r := range l.all() {
			if touches(r.source(), span{r.first, r.last}) && !yield(r) {
				return
			}
		}
	}
}

// containing returns the run that contains a key.
func (l *runList) containing(key model.EventKey) (run, bool) {
	if l.newest.from != 0 && l.newest.from <= key {
		return l.newest, key <= l.newest.to
	}
	for r := range l.since(key) {
		return r, r.from <= key
	}
	return run{}, false
}
