package peering

import (
	"runtime"
	"sync"
	"weak"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Schemas and buffers are shared by all mirrors, so that a thousand mirrors do not need a copy each.

// sharedSchemas maps a model.SchemaHash to a weak pointer, for as long as something uses the schema.
var sharedSchemas sync.Map

// shareSchema returns the shared copy of a schema. The schema's hash must have been computed by this
// node, not taken from a peer. Each mirror is still charged for the memory.
func shareSchema(s *model.Schema) *model.Schema {
	if known, exists := sharedSchemas.Load(s.Hash); exists {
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

// release erases the values, which may be withdrawn later, and returns the buffers to the pool.
func (b *sampleBuffers) release() {
	clear(b.columns.Bits)
	clear(b.batch.Bits)
	b.columns.Reset()
	b.batch.Reset()
	b.batch.Of = nil
	spareBuffers.Put(b)
}
