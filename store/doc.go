// Package store persists a node's state in SQLite: contexts with their settings and revisions,
// epochs, tombstones, requests and their results, and the audit log. Package eventlog stores events
// beside it, and package mirror caches mounted data and last values.
//
// It owns a node's directory, node.db and raft.db, the form and effect of a Commit,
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
package store
