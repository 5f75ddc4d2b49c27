package recent

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// log holds the changes of the numeric variables of one context. All share one buffer, so variables
// that change often can use the space of those that do not.
//
// A record is the variable's index with a bit for a new quality, the time since the record before,
// that quality, and the difference from the variable's last value.
type log struct {
	id     model.ContextID
	via    model.NodeID // the peer that sent it; another peer cannot continue the log
	schema *model.Schema
	last   []lastPoint // by variable
	time   int64       // of the last record
	oldest int64       // of the first record that expiry would remove; 0 if there is none
	data   []byte
	stored bool // the file has samples of it
}

// lastPoint is the last point of a variable. Its time is 0 if there is none.
type lastPoint struct {
	time int64
	bits uint64
	code uint16
	seen uint32 // Unix time of the last live sample, which need not have been a change
}

// fixedSize returns the bytes of an empty log, its entry in a map, and a lastPoint for each variable.
func fixedSize(s *model.Schema) int64 { return 256 + 24*int64(len(s.Variables)) }

func newLog(c *tree.Context) *log {
	return &log{id: c.ID, via: c.Route[0].Node, schema: c.Schema, last: make([]lastPoint, len(c.Schema.Variables))}
}

func (l *log) isOf(c *tree.Context) bool {
	return l.id == c.ID && len(c.Route) > 0 && l.via == c.Route[0].Node
}

// indexOf returns -1 unless the log has a variable of that name, type and unit.
func (l *log) indexOf(v *model.Variable) int {
	i := l.schema.VariableIndex(v.Name)
	if i < 0 || l.schema.Variables[i].Type != v.Type || l.schema.Variables[i].Unit != v.Unit {
		return -1
	}
	return i
}

// inherit copies from an old log the variables that a change of schema has left unchanged.
func (l *log) inherit(old *log) {
	points := old.decode()
	for i := range l.schema.Variables {
		if was := old.indexOf(&l.schema.Variables[i]); was >= 0 {
			for _, p := range points[was] {
				l.add(i, p)
			}
		}
	}
}

// take adds a sample from the tree.
func (l *log) take(variable int, p archive.Point) {
	if last := &l.last[variable]; !last.supersedes(p) {
		last.seen = uint32(p.Time / 1000)
		l.add(variable, p)
	}
}

// supersedes reports whether p is an older sample, which a node below has restored after a crash.
// Restored samples never have good quality.
func (n lastPoint) supersedes(p archive.Point) bool { return !p.Good() && p.Time/1000 < int64(n.seen) }

// add appends a point if it is a change.
func (l *log) add(variable int, p archive.Point) {
	last, t := &l.last[variable], l.schema.Variables[variable].Type
	unchanged := last.time != 0 && p.Bits == last.bits && p.Code == last.code
	if !archive.Numeric(t) || p.Time <= 0 || unchanged {
		return
	}
	if last.code == archive.GapNotCopied && p.Time <= last.time { // the last value before a restart
		return
	}
	if p.Time = max(p.Time, last.time+1); last.time != 0 && (l.oldest == 0 || p.Time < l.oldest) {
		l.oldest = p.Time
	}
	if p.Code == last.code {
		l.data = binary.AppendUvarint(l.data, uint64(variable)<<1)
	} else {
		l.data = binary.AppendUvarint(binary.AppendUvarint(l.data, uint64(variable)<<1|1), uint64(p.Code))
	}

	l.data = binary.AppendVarint(l.data, p.Time-l.time)
	if t == model.TypeFloat64 { // round numbers differ in their first bytes only
		l.data = binary.AppendUvarint(l.data, bits.ReverseBytes64(p.Bits^last.bits))
	} else {
		l.data = binary.AppendVarint(l.data, int64(p.Bits-last.bits))
	}
	*last, l.time = lastPoint{p.Time, p.Bits, p.Code, last.seen}, p.Time
}

// decode returns the points of each variable.
func (l *log) decode() [][]archive.Point {
	all := make([][]archive.Point, len(l.last))
	data := l.data
	now := int64(0)
	unsigned := func() uint64 {
		v, n := binary.Uvarint(data)
		data = data[n:]
		return v
	}

	signed := func() int64 {
		v, n := binary.Varint(data)
		data = data[n:]
		return v
	}
	for len(data) > 0 {
		head := unsigned()
		var p archive.Point
		points := &all[head>>1]
		if n := len(*points); n > 0 {
			p = (*points)[n-1]
		}
		if head&1 != 0 {
			p.Code = uint16(unsigned())
		}
		now += signed()
		p.Time = now
		if l.schema.Variables[head>>1].Type == model.TypeFloat64 {
			p.Bits ^= bits.ReverseBytes64(unsigned())
		} else {
			p.Bits += uint64(signed())
		}
		*points = append(*points, p)
	}
	return all
}

// fit removes expired points, and thins a log that exceeds its share down to two thirds of that share.
func (l *log) fit(share int, now int64) {
	if len(l.data) > share || l.oldest != 0 && l.oldest < now-retention-archive.Hour {
		all := l.decode()
		for i, points := range all {
			for len(points) > 1 && points[1].Time < now-retention {
				points = points[1:]
			}
			all[i] = points
		}
		for density := int64(1024); ; density = density * 2 / 3 {
			l.data, l.time, l.oldest = l.data[:0], 0, 0
			for i := range all {
				l.last[i] = lastPoint{seen: l.last[i].seen}
				all[i] = thin(all[i], density)
				for _, p := range all[i] {
					l.add(i, p)
				}
			}
			if len(l.data) <= share*2/3 || density == 0 {
				break
			}
		}
	}
	if cap(l.data) > max(share, len(l.data))+share/8+16 { // append doubles, and allocations are rounded up
		l.data = append(make([]byte, 0, max(share, len(l.data))), l.data...)
	}
}

// thin keeps points at least their age divided by density apart, so that the last hour stays dense.
// It keeps the first, the last and changes of quality; with a density of 0, only the last.
func thin(points []archive.Point, density int64) []archive.Point {
	if len(points) < 2 || density == 0 {
		return points[max(0, len(points)-1):]
	}
	kept, newest := len(points)-1, points[len(points)-1].Time
	for i := kept - 1; i >= 0; i-- {
		p := points[i]
		if i == 0 || p.Code != points[i-1].Code || points[kept].Time-p.Time >= (newest-p.Time)/density {
			kept--
			points[kept] = p
		}
	}
	return slices.Clip(points[kept:])
}
