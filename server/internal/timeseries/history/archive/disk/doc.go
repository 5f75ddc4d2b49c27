// Package disk is history.db: its schema, its connections, and the transactions that merge, roll up,
// shorten and delete the blocks of a series, in its table and in segments. It does not know buffers,
// settings or the time: package archive decides what is written, and when.
//
// A series has three levels: samples, hourly rollups and daily rollups. Each level is stored in blocks
// of up to BlockRows rows. A block is either in "the table", which is the SQL table blocks, or in a
// segment file. A block in a segment is live until it is superseded or expires.
package disk
