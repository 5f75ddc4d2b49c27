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
//
// Terms used in this package and the ones below it:
//   - A copy is the local history of a variable that another node owns.
//   - A mark is a point that holds no sample, such as a gap or a change of unit. A mark of silence
//     says only that no reading arrived, so a late reading may replace it.
//   - A pulse is a list of timestamps, called beats, that the unchanged variables of a context share.
//   - A revision is a notice to copies and sinks that a past range of a series has changed.
//   - A segment is an immutable file of blocks. Sealing writes buffers into a new segment.
//   - A hole is a time range of which this member of a cluster lacks the data.
package archive
