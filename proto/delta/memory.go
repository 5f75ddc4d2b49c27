package delta

import "banyan/model"

// Memory costs in bytes. Both ends must agree on what fits, so these are part of the format.
const (
	pageKeys  = 256
	pageCost  = 13*pageKeys + 128
	boxCost   = 64
	tableCost = 32 // for each encoded byte
)

// box is a value that does not fit in 64 bits, with its encoded size. The zero box is no value.
type box struct {
	value model.Value
	size  int
}

func (b *box) cost() int64 {
	if b.value.Type() == model.TypeTable {
		return tableCost * int64(b.size)
	}
	return int64(b.size)
}

// cell is the stored state of one key.
type cell struct {
	bits    uint64
	quality uint16
	clock   uint8 // an index in memory.sources
	box
}

// page holds the state of pageKeys consecutive keys, by column.
type page struct {
	bits    [pageKeys]uint64
	quality [pageKeys]uint16
	clock   [pageKeys]uint8
	boxAt   [pageKeys]uint16 // 1 + the index in boxes, or 0
	boxes   []box
	used    bool // a key has had a sample since the last Encoder.MostlyUnused
}

// isPlain reports whether a key is remembered, and has never had a box. p may be nil.
func (p *page) isPlain(at uint32) bool { return p != nil && p.boxAt[at] == 0 }

// memory is the state that both ends keep in sync.
type memory struct {
	key     uint32
	owner   model.Time
	sources [2]model.Time

	free  int64
	pages map[uint32]*page

	recent       *page // saves a lookup for each sample
	recentNumber uint32
}

func (m *memory) page() *page {
	if number := m.key / pageKeys; m.recent == nil || number != m.recentNumber {
		m.recent, m.recentNumber = m.pages[number], number
	}
	return m.recent
}

func (m *memory) reserve(bytes int64) bool {
	if bytes > m.free {
		return false
	}
	m.free -= bytes
	return true
}

// load returns the cell of the next key.
func (m *memory) load() (c cell) {
	p, at := m.page(), m.key%pageKeys
	if p == nil {
		return c
	}
	c = cell{bits: p.bits[at], quality: p.quality[at], clock: p.clock[at]}
	if p.boxAt[at] > 0 {
		c.box = p.boxes[p.boxAt[at]-1]
	}
	return c
}

// store remembers as much of the next key's cell as fits, and advances the key.
func (m *memory) store(c *cell) {
	p := m.page()
	number := m.key / pageKeys
	at := m.key % pageKeys
	m.key++
	if p == nil {
		if !m.reserve(pageCost) {
			return
		}
		p = &page{}
		m.pages[number] = p
	}
	p.bits[at] = c.bits
	p.quality[at] = c.quality
	p.clock[at] = c.clock
	p.used = true

	if p.boxAt[at] == 0 {
		if c.size == 0 || !m.reserve(boxCost) {
			return
		}
		p.boxes = append(p.boxes, box{})
		p.boxAt[at] = uint16(len(p.boxes))
	}
	stored := &p.boxes[p.boxAt[at]-1]
	m.free += stored.cost()
	*stored = box{}
	if m.reserve(c.cost()) {
		*stored = c.box
	}
}

// advance stores c, and loads the following key's cell into it.
func (m *memory) advance(c *cell) {
	p, at := m.page(), m.key%pageKeys
	betweenNumbers := at+1 < pageKeys && p.isPlain(at) && p.isPlain(at+1)
	if !betweenNumbers || c.size > 0 {
		m.store(c)
		*c = m.load()
		return
	}

	p.bits[at], p.quality[at], p.clock[at] = c.bits, c.quality, c.clock
	c.bits, c.quality, c.clock = p.bits[at+1], p.quality[at+1], p.clock[at+1]
	p.used = true
	m.key++
}

func (m *memory) reset(limit int64) { *m = memory{free: limit, pages: map[uint32]*page{}} }
