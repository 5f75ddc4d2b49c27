package peering

import (
	"runtime"
	"sync"
	"weak"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// What all mirrors share, so that a thousand of them do not hold a thousand copies.

// sharedSchemas maps a model.SchemaHash to a weak pointer, for as long as something uses the schema.
var sharedSchemas sync.Map

// shareSchema returns the one copy of a schema whose hash was computed here, not taken from a peer.
// Each mirror is still charged for it.
func shareSchema(s *model.Schema) *model.Schema {
	if known, there := sharedSchemas.Load(s.Hash); there {
		if first := known.(weak.Pointer[model.Schema]).Value(); first != nil {
			return first
		}
	}

	pointer := weak.Make(s)
	sharedSchemas.Store(s.Hash, pointer)
	runtime.AddCleanup(s, func(hash model.SchemaHash) { sharedSchemas.CompareAndDelete(hash, pointer) }, s.Hash)
	return s
}

// sampleBuffers hold one received batch, in up to 1 MB.
type sampleBuffers struct {
	columns proto.Samples
	batch   tree.Batch
}

var spareBuffers = sync.Pool{New: func() any { return new(sampleBuffers) }}

// release erases the values, which may be withdrawn later, and makes the buffers a spare.
func (b *sampleBuffers) release() {
	clear(b.columns.Bits)
	clear(b.batch.Bits)
	b.columns.Reset()
	b.batch.Reset()
	b.batch.Of = nil
	spareBuffers.Put(b)
}
