// Package backup makes an encrypted copy of a running node, verifies it, and restores it into an
// empty directory.
//
// It owns the file format, the recovery key, the checks on creation and before a restore, and the
// storage of other nodes' backups, which this node cannot decrypt. It does not decide when a backup
// is made or who may request one (package server), how it crosses a link (package peering), or how
// the database is copied (package store).
//
// # Guarantees
//
// A backup that Make returned is complete: it has everything that was confirmed before it began,
// and each commit whole or not at all. Its copy of the database was read completely, and the
// encrypted file was decrypted and compared with its manifest before it got its name. After an
// error there is no file of that name.
//
// No secret in a backup can be read without the recovery key, which the node does not have. The
// plain header names the node and the time; only decrypting the backup authenticates it.
//
// Restore writes to a staging directory beside the target, and renames it after all checks. A
// restored node begins a unique epoch, even if one backup is restored twice.
package backup
