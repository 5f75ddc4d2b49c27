// Package archive records the samples of a tree in history.db and reads them back. It does not know
// users, links or the API.
//
// One goroutine reads the tree's ring into per-series buffers and never waits for the disk. Another
// appends the new part of all buffers to a journal, and now and then compacts the buffers into
// compressed blocks and rollups, most of which go into immutable files beside the database. Reads have
// connections of their own. DESIGN.md says why.
//
// A recorded value holds until the next point of its series. Wherever that would be untrue (the
// node was stopped, samples were shed, recording was switched off) there is a gap point with the
// reason. Compaction, late readings and import share one idempotent merge.
//
// Copies of mounted variables and pushed metrics come with their own times. They bypass the ring and
// are appended to the same buffers, each with the time until which its last value is known to hold.
package archive
