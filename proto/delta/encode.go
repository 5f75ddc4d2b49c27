package delta

import (
	"encoding/binary"
	"math/bits"

	"banyan/model"
	"banyan/proto"

	"google.golang.org/protobuf/encoding/protowire"
	pb "google.golang.org/protobuf/proto"
)

// Encoder is the sending end of a stream. All that it appends must reach one Decoder, in order. It
// remembers no key before its first AppendReset.
type Encoder struct{ memory }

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

// Append appends a batch as proto.Samples.Decode gives it, with boxed values of at most MaxValueBytes.
func (e *Encoder) Append(to []byte, s *proto.Samples) []byte {
	boxed := s.Boxed
	runEnd := -1 // the length of to after the latest opSame
	var newest model.Time
	for i, key := range s.Keys {
		if i == 0 || s.Owner[i] != s.Owner[i-1] {
			newest = newestSource(s, i)
		}
		var value model.Value
		if len(boxed) > 0 && boxed[0].Index == i {
			value, boxed = boxed[0].Value, boxed[1:]
		}
		var quality uint16
		if len(s.Quality) > 0 {
			quality = s.Quality[i]
		}

		to = e.appendPlace(to, key, s.Owner[i])
		c := e.load()
		to = e.appendSource(to, &c, s.Source[i], newest)
		to = c.appendChanges(to, quality, value)
		switch {
		case s.Bits[i] != c.bits:
			to = appendDifference(to, int64(s.Bits[i]-c.bits))
		case runEnd == len(to) && to[runEnd-1] < opSame|operandMask:
			to[runEnd-1]++
		default:
			to = append(to, opSame)
			runEnd = len(to)
		}
		c.bits = s.Bits[i]
		e.store(&c)
	}
	return to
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

// appendSource uses source time 0 for what a poll has just read, and 1 for the columns in between that
// are read less often.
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

// appendDifference leaves out the high zero bytes, as of a counter, and the low ones, as of a round float.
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
