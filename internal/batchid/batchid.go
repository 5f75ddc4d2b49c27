// Package batchid makes request IDs that show which requests belong together, such as those of one
// settings file for several nodes. A request keeps its ID on every node of every release, so the nodes
// that own the changed contexts can group the changes without a new field. An ID is only a label, and
// does not grant any right.
package batchid

import "crypto/rand"

// Source says what has sent a batch.
type Source byte

// The sources. Their numbers are part of the IDs.
const (
	Single     Source = iota // an ordinary ID, of a request that is in no batch
	Bulk                     // an apply, an import or a bulk edit, which may have parts at several nodes
	Handover                 // the handover of a device
	Assignment               // a fleet assignment
	Trial                    // a site that reverts a staged assignment
	Undo                     // an undo at one node
)

// Enforced is the document of an assignment's request if the assignment reverts other changes. This is
// not encoded in the ID, which must stay the same when the setting changes.
const Enforced = "enforced assignment"

// An ID consists of six random bytes that its batch shares, the mark, the source, and six random bytes
// of its own.
const (
	sharedBytes = 6
	mark        = "\xba\x7c\x4e"
	sourceAt    = sharedBytes + len(mark)
)

// Batch is the part that the IDs of a batch share.
type Batch [sourceAt + 1]byte

// New starts a batch.
func New(source Source) Batch {
	var id [16]byte
	_, _ = rand.Read(id[:]) // it never fails
	b, _ := Of(Mark(id, source))
	return b
}

// Mark turns an ID that is random, or derived from a hash, into that of a request from a source.
func Mark(id [16]byte, source Source) [16]byte {
	copy(id[sharedBytes:], mark)
	id[sourceAt] = byte(source)
	return id
}

// Next generates the ID for another request of the batch.
func (b Batch) Next() (id [16]byte) {
	copy(id[:], b[:])
	_, _ = rand.Read(id[len(b):])
	return id
}

// Of returns the batch of a request and its source, or Single if it has none.
func Of(id [16]byte) (Batch, Source) {
	source := Source(id[sourceAt])
	if string(id[sharedBytes:sourceAt]) != mark || source > Undo {
		return Batch{}, Single
	}
	return Batch(id[:len(Batch{})]), source
}
