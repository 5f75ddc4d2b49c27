// Package store persists a node's state in SQLite: contexts with their settings and revisions,
// epochs, tombstones, requests and their results, the audit log and the event logs, and caches of
// mounted data and last values.
//
// It owns the files in a node's directory and their layout, the form and effect of a Commit,
// starting an epoch, and the order in which everything is loaded at start-up. It does not decide
// when a commit is confirmed or how commits are ordered (package failover), who may do what
// (package access), or how long a mirror is kept (package peering).
//
// # Guarantees
//
// node.db is authoritative. A Transaction applies commits in order. Each is atomic, and a refused
// one leaves no trace. Once Transaction.Commit returns without an error, everything in it is on
// disk. After a *Failure other than a full disk the state is unknown, and the process must exit and
// read the file again.
//
// A commit gets the next revision of its epoch, and no pair of epoch and number is used twice. Each
// start generates a new epoch, which is on disk before its first number is used, even if the
// directory was copied or restored from a backup.
//
// mirrors/*.db and values.db are caches. They are written asynchronously and may lag behind memory,
// and losing one only costs a comparison with the peer. Each is consistent: it contains everything
// up to the position that it records.
//
// # Terms of the event log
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
package store
