package codec

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"

	"banyan/model"
)

// Correction records that the sample at a time has replaced other samples. Members of a cluster send
// it to each other, so fields may be added but not renamed.
type Correction struct {
	Time int64
	// Stamp is when the correction was made, and is higher than that of any earlier one. The highest
	// wins, so corrections can be applied in any order.
	Stamp int64
	// Former has the hashes of the last maxFormer samples that were replaced, to recognize a redelivery.
	Former []byte
}

const maxFormer, hashSize = 16, 8

// At returns Time.
func (c Correction) At() int64 { return c.Time }

func hashOf(p Point, t model.Type) []byte {
	h := fnv.New64a()
	_, _ = fmt.Fprintln(h, p.Code, p.Number(t), p.Text) // a hash does not fail
	return h.Sum(nil)
}

// Replaced reports whether p is one of the samples that were replaced.
func (c Correction) Replaced(p Point, t model.Type) bool {
	for hash := range slices.Chunk(c.Former, hashSize) {
		if bytes.Equal(hash, hashOf(p, t)) {
			return true
		}
	}
	return false
}

// Next returns the correction that replaces old with corrected. c is the previous correction at that
// time, or the zero value.
func (c Correction) Next(old, corrected Point, t model.Type, now int64) Correction {
	next := Correction{Time: old.Time, Stamp: max(now, c.Stamp+1), Former: hashOf(old, t)}
	for hash := range slices.Chunk(c.Former, hashSize) {
		if len(next.Former) < maxFormer*hashSize && !bytes.Equal(hash, hashOf(corrected, t)) {
			next.Former = append(next.Former, hash...)
		}
	}
	return next
}
