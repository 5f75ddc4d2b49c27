package modbus

import (
	"cmp"
	"slices"
)

// span is a range of registers or bits that one request reads.
type span struct {
	area      area
	first     int
	count     int
	locations []location

	refused int // consecutive polls in which the device refused this read
}

// lastingRefusals is the number of consecutive refusals after which a span is split even if the
// exception does not blame the registers, because some devices use only exceptions 1 and 4. A
// transient failure is over by then.
const lastingRefusals = 3

// splits reports whether the values of a span should be read one by one after this exception.
func (s *span) splits(why *Exception) bool {
	return len(s.locations) > 1 && (why.concernsRegisters() || s.refused >= lastingRefusals)
}

// location is one value in a span.
type location struct {
	*point
	row    int // 0 for a point of the device, else the row of its table, from 1
	table  int
	column int // index among the points, or the columns
	first  int // first address within the register area
}

// plan groups the values into as few requests as possible: nearby ones are read together, up to the
// size of one request. With separately, each gets its own request, for devices that refuse a whole
// request because of one missing register.
func (l *layout) plan(separately bool) []span {
	var locations []location
	for i, p := range l.points {
		locations = append(locations, location{point: p, column: i, first: p.first})
	}
	for t := range l.tables {
		table := &l.tables[t]
		for row := range table.count {
			for c, p := range table.columns {
				locations = append(locations, location{point: p, row: row + 1, table: t, column: c, first: p.first + row*table.stride})
			}
		}
	}
	slices.SortStableFunc(locations, func(a, b location) int {
		return cmp.Or(cmp.Compare(a.area.function, b.area.function), cmp.Compare(a.first, b.first))
	})
	var spans []span
	for _, p := range locations {
		if last := len(spans) - 1; !separately && last >= 0 && spans[last].canInclude(&p, l) {
			s := &spans[last]
			s.locations = append(s.locations, p)
			s.count = max(s.count, p.first+p.count-s.first)
			continue
		}
		spans = append(spans, span{area: p.area, first: p.first, count: p.count, locations: []location{p}})
	}
	return spans
}

// canInclude reports whether a value at a higher address can be added to the span.
func (s *span) canInclude(p *location, l *layout) bool {
	maxCount, gap := l.maxRegisters, l.gap
	if s.area.bits {
		maxCount, gap = maxReadBits, 16*l.gap
	}
	end := max(s.first+s.count, p.first+p.count)
	return s.area.function == p.area.function && p.first <= s.first+s.count+gap && end-s.first <= maxCount
}
