package delta

import (
	"encoding/binary"
	"math/bits"

	"banyan/model"
	"banyan/proto"

	"google.golang.org/protobuf/encoding/protowire"
	pb "google.golang.org/protobuf/proto"
)

// Encoder is the sending end of a stream. All its output must reach one Decoder, in order. It stores
// no per-key state before its first AppendReset.
type Encoder struct {
	memory
	runEnd int // the length of the output after the latest opSame of this batch
}

// AppendReset makes both ends forget everything, and use at most limit bytes of memory each.
func (e *Encoder) AppendReset(to []byte, limit int64) []byte {
	e.reset(limit)
	return binary.AppendUvarint(append(to, opReset), uint64(limit))
}

// MostlyUnused reports whether at least half of the memory is for keys that have had no sample since the
// last call.
func (e *Encoder) MostlyUnused() bool {
	unused := 0
	for _, p := range e.pages {
		if !p.used {
			unused++
		}
		p.used = false
	}
	return 2*unused >= len(e.pages)
}

// Append appends a batch in the form that proto.Samples.Decode produces. Its boxed values must not
// exceed MaxValueBytes.
func (e *Encoder) Append(to []byte, s *proto.Samples) []byte {
	boxed := s.Boxed
	e.runEnd = -1
	var newest model.Time
	for i, key := range s.Keys {
		if i == 0 || s.Owner[i] != s.Owner[i-1] {
			newest = newestSource(s, i)
		}
		var quality uint16
		if len(s.Quality) > 0 {
			quality = s.Quality[i]
		}

		isBoxed := len(boxed) > 0 && boxed[0].Index == i
		if key != e.key || s.Owner[i] != e.owner {
			to = e.appendPlace(to, key, s.Owner[i])
		}

		// Fast path: most samples are numbers whose quality and source time match the stored state.
		if p, at := e.page(), key%pageKeys; !isBoxed && p.isPlain(at) {
			if p.quality[at] == quality && e.sources[p.clock[at]] == s.Source[i] {
				to = e.appendBits(to, int64(s.Bits[i]-p.bits[at]))
				p.bits[at], p.used = s.Bits[i], true
				e.key++
				continue
			}
		}

		var value model.Value
		if isBoxed {
			value, boxed = boxed[0].Value, boxed[1:]
		}
		c := e.load()
		to = e.appendSource(to, &c, s.Source[i], newest)
		to = c.appendChanges(to, quality, value)
		to = e.appendBits(to, int64(s.Bits[i]-c.bits))
		c.bits = s.Bits[i]
		e.store(&c)
	}
	return to
}

// appendBits appends the instruction that ends a sample.
func (e *Encoder) appendBits(to []byte, difference int64) []byte {
	switch {
	case difference != 0:
		return appendDifference(to, difference)
	case e.runEnd == len(to) && to[e.runEnd-1] < opSame|operandMask:
		to[e.runEnd-1]++
		return to
	}
	e.runEnd = len(to) + 1
	return append(to, opSame)
}

// newestSource returns the newest source time of the samples that were published together, from first on.
func newestSource(s *proto.Samples, first int) model.Time {
	newest := s.Source[first]
	for i := first; i < len(s.Keys) && s.Owner[i] == s.Owner[first]; i++ {
		newest = max(newest, s.Source[i])
	}
	return newest
}

func (e *Encoder) appendPlace(to []byte, key uint32, owner model.Time) []byte {
	if key != e.key {
		to = binary.AppendVarint(append(to, opKey), int64(int32(key-e.key)))
		e.key = key
	}
	if owner != e.owner {
		to = binary.AppendVarint(append(to, opOwner), int64(owner-e.owner))
		e.owner = owner
	}
	return to
}

// appendSource encodes a sample's source time. Clock 0 is for values from the latest poll, and clock
// 1 for older values, such as table columns that are polled less often.
func (e *Encoder) appendSource(to []byte, c *cell, source, newest model.Time) []byte {
	if source == e.sources[c.clock] {
		return to
	}
	if older := source < newest; older != (c.clock == 1) {
		c.clock ^= 1
		to = append(to, opClock, c.clock)
	}
	if step := source - e.sources[c.clock]; step != 0 {
		to = binary.AppendVarint(append(to, opSource), int64(step))
		e.sources[c.clock] = source
	}
	return to
}

func (c *cell) appendChanges(to []byte, quality uint16, value model.Value) []byte {
	if quality != c.quality {
		to = binary.AppendUvarint(append(to, opQuality), uint64(quality))
		c.quality = quality
	}
	if !value.Equal(c.value) {
		encoded, _ := pb.Marshal(proto.FromValue(value)) // a value of package model always encodes
		to = protowire.AppendBytes(append(to, opValue), encoded)
		c.box = box{value, len(encoded)}
	}
	return to
}

// appendDifference omits the high zero bytes, typical of counters, and the low zero bytes, typical of
// round floats.
func appendDifference(to []byte, difference int64) []byte {
	low := bits.TrailingZeros64(uint64(difference)) / 8
	rest := protowire.EncodeZigZag(difference >> (8 * low))
	if low == 0 && rest <= operandMask {
		return append(to, opSmall|byte(rest))
	}

	size := (bits.Len64(rest) + 7) / 8
	to = append(to, opLarge|byte(low<<3|(size-1)))
	return binary.LittleEndian.AppendUint64(to, rest)[:len(to)+size]
}
