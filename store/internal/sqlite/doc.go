// Package sqlite is what the node's database, the event log and the mirrors share: connection
// settings, the single writer of a file, migrations, the stored form of values, and telling a full
// disk from a damaged file. It does not decide what a file holds, or when it is written.
package sqlite
