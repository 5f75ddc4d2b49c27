// Package disk is history.db: its schema, its connections, and the transactions that merge, roll up,
// shorten and delete the blocks of a series, in its table and in segments. It does not know buffers,
// settings or the time: package archive decides what is written, and when.
package disk
