// Package delta encodes batches of samples as their differences from earlier batches of the same
// stream. It is lossless: every sample is still sent, with its own value, quality and times. It does
// not decide which batches to encode; package peering does.
//
// Both ends remember the next key, the owner time and two source times, and for each key its last value,
// its quality and which source time it has. All start at zero.
//
// An encoded batch is a list of instructions:
//
//	0x00 N      forget everything, and use at most N bytes of memory from now on
//	0x01 S      add S to the next key
//	0x02 S      add S to the source time of the next sample
//	0x03 N      the next sample has source time N, which is 0 or 1
//	0x04 S      add S to the owner time
//	0x05 N      the next sample has quality N
//	0x06 N ...  the next sample has the banyan.model.v1.Value in these N bytes, or none if N is 0
//	01ssssss    a sample whose 64 bits have grown by S
//	10tttlll .. a sample whose 64 bits have grown by S << 8t, with S in l+1 little-endian bytes
//	11nnnnnn    n+1 samples whose 64 bits are unchanged
//
// N is a varint, and S is zigzag-encoded. Each sample advances the key by one. What does not fit in the
// memory is not remembered, so the costs in memory.go are part of the format.
package delta

const (
	opReset byte = iota
	opKey
	opSource
	opClock
	opOwner
	opQuality
	opValue

	opSmall byte = 0x40
	opLarge byte = 0x80
	opSame  byte = 0xc0

	operandMask = 0x3f
)

// MaxValueBytes bounds the encoded size of all boxed values of a batch, the unchanged ones included.
// Otherwise a few bytes could stand for gigabytes.
const MaxValueBytes = 256 << 10
