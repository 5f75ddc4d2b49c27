package codec

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"

	"banyan/model"
)

// Correction says that the sample of a time has replaced others. Members of a cluster send it to each
// other: add fields, rename none.
type Correction struct {
	Time int64
	// Stamp is when it was made, and above that of any before it. The highest wins, so corrections can
	// be applied in any order.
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

// Replaced reports whether a sample is one of the former ones.
func (c Correction) Replaced(p Point, t model.Type) bool {
	for hash := range slices.Chunk(c.Former, hashSize) {
		if bytes.Equal(hash, hashOf(p, t)) {
			return true
		}
	}
	return false
}

// Next returns the correction that follows c, which may be the zero value.
func (c Correction) Next(old, corrected Point, t model.Type, now int64) Correction {
	next := Correction{Time: old.Time, Stamp: max(now, c.Stamp+1), Former: hashOf(old, t)}
	for hash := range slices.Chunk(c.Former, hashSize) {
		if len(next.Former) < maxFormer*hashSize && !bytes.Equal(hash, hashOf(corrected, t)) {
			next.Former = append(next.Former, hash...)
		}
	}
	return next
}
