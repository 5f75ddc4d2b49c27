package eventlog

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlite"
)

const (
	// summedAtOnce is how many events one row of sums covers.
	summedAtOnce = 5000
	// summedTime is the length of the time buckets in sums, in microseconds.
	summedTime = int64(time.Hour / time.Microsecond)
)

// sums holds precomputed event counts by group, for a range of keys in a segment.
type sums struct {
	first, last        model.EventKey
	earliest, latest   int64 // range of commit times, in microseconds
	sources            []summedSource
	groups             []summedGroup
	indexes            map[sumKey]int // index in groups, while events are being added
	events, lastSource int            // number of events, and index of the last one's source
}

// summedGroup is the count of one group.
type summedGroup struct {
	sumKey
	count uint64
}

// summedSource is a source and the range of its numbers.
type summedSource struct {
	model.EventSource
	first, last uint64
}

// sumKey identifies a group: the source's index, the hour of the commit, the severity, and
// dictionary IDs.
type sumKey struct{ origin, hour, severity, context, source, name int64 }

// add counts the next event.
func (s *sums) add(r *columnar.Row, of model.EventSource) {
	committed, number := r.Committed(), uint64(r.Number)
	if s.events == 0 {
		*s = sums{first: model.EventKey(r.Key), earliest: committed, latest: committed, indexes: s.indexes, groups: s.groups[:0]}
		clear(s.indexes)
		if s.indexes == nil {
			s.indexes = map[sumKey]int{}
		}
	}

	s.events++
	s.last = model.EventKey(r.Key)
	s.earliest = min(s.earliest, committed)
	s.latest = max(s.latest, committed)
	if s.lastSource == len(s.sources) || s.sources[s.lastSource].EventSource != of { // usually the same as the previous event's
		if s.lastSource = slices.IndexFunc(s.sources, func(known summedSource) bool { return known.EventSource == of }); s.lastSource < 0 {
			s.lastSource = len(s.sources)
			s.sources = append(s.sources, summedSource{of, number, number})
		}
	}

	known := &s.sources[s.lastSource]
	known.first = min(known.first, number)
	known.last = max(known.last, number)
	key := sumKey{int64(s.lastSource), committed / summedTime, r.Severity, r.Context, r.Source, r.Name}
	place, there := s.indexes[key]
	if !there {
		place = len(s.groups)
		s.indexes[key] = place
		s.groups = append(s.groups, summedGroup{sumKey: key})
	}
	s.groups[place].count++
}

// sum adds the newest row to the sums. If the transaction fails, the pending sums are discarded,
// including earlier events.
func (w *segmentWriter) sum(of model.EventSource) error {
	w.sums.add(&w.rows[len(w.rows)-1], of)
	if w.sums.events < summedAtOnce {
		return nil
	}
	return w.putSums()
}

// putSums writes the pending sums and starts new ones.
func (w *segmentWriter) putSums() error {
	s := w.sums
	w.sums.events = 0
	if s.events == 0 {
		return nil
	}
	return w.session.Exec("INSERT INTO sums (last, first, sums) VALUES (?1, ?2, ?3)", int64(s.last), int64(s.first), s.encode())
}

// encode serialises sums without their keys, preceded by a checksum.
func (s *sums) encode() []byte {
	raw := make([]byte, 4, 64+8*len(s.groups))
	raw = binary.AppendVarint(binary.AppendVarint(raw, s.earliest), s.latest-s.earliest)
	raw = binary.AppendUvarint(raw, uint64(len(s.sources)))
	for i := range s.sources {
		of := &s.sources[i]
		raw = append(raw, of.Origin[:]...)
		for _, n := range [...]uint64{of.Epoch.Ordinal, of.Epoch.Random, of.first, of.last} {
			raw = binary.AppendUvarint(raw, n)
		}
	}
	for i := range s.groups {
		k := &s.groups[i]
		for _, n := range [...]int64{k.origin, k.hour, k.severity, k.context, k.source, k.name} {
			raw = binary.AppendVarint(raw, n)
		}
		raw = binary.AppendUvarint(raw, k.count)
	}
	binary.BigEndian.PutUint32(raw, crc32.Checksum(raw[4:], sqlite.Castagnoli))
	return raw
}

// decodeSums reads what encode has written.
func decodeSums(raw []byte) (*sums, error) {
	damaged := model.Errorf(model.KindCorrupt, "precomputed event counts are damaged")
	if len(raw) < 4 || binary.BigEndian.Uint32(raw) != crc32.Checksum(raw[4:], sqlite.Castagnoli) {
		return nil, damaged
	}
	left, bad := raw[4:], false
	unsigned := func() uint64 {
		v, n := binary.Uvarint(left)
		bad = bad || n <= 0
		left = left[max(n, 0):]
		return v
	}

	signed := func() int64 {
		v, n := binary.Varint(left)
		bad = bad || n <= 0
		left = left[max(n, 0):]
		return v
	}
	s := &sums{earliest: signed()}
	s.latest = s.earliest + signed()
	for range min(unsigned(), uint64(len(left))) {
		var of summedSource
		if copy(of.Origin[:], left) < len(of.Origin) {
			return nil, damaged
		}
		left = left[len(of.Origin):]
		of.Epoch = model.Epoch{Ordinal: unsigned(), Random: unsigned()}
		of.first, of.last = unsigned(), unsigned()
		s.sources = append(s.sources, of)
	}

	s.groups = make([]summedGroup, 0, len(left)/7) // each has seven numbers
	for len(left) > 0 && !bad {
		k := sumKey{signed(), signed(), signed(), signed(), signed(), signed()}
		s.groups = append(s.groups, summedGroup{k, unsigned()})
		bad = bad || k.origin < 0 || k.origin >= int64(len(s.sources))
	}
	if bad {
		return nil, damaged
	}
	return s, nil
}
