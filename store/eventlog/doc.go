// Package eventlog stores events in a node's directory, in the order of their arrival. It owns the
// files of a log, their compaction and retention, searches in them, and the record of which events of
// other nodes have arrived. It does not interpret events, or decide who may read them.
//
// # Terms
//   - A source is one epoch of one node. Its events have consecutive numbers.
//   - A key is an event's place in this node's log, based on its arrival time.
//   - A segment is one file of the log. It is sealed when it is no longer written to, and later
//     compacted into columns.
//   - A run is a range of keys whose events come from one source, in number order.
//   - Coverage records which numbers of a source have arrived, were lost or were dropped.
//   - A choice is a hash of the filters that events passed on their way here.
//   - A word of a segment is an entry in its dictionary of repeated strings.
//   - An offer is a range of a source's numbers that a node can serve, or reports as lost.
//   - A piece is a range of a source's events as it travels from one node to another.
package eventlog
