// Package memlimit finds how much memory the process may use, and keeps the Go runtime's soft limit
// below that. Its state is that of the whole process, as the runtime's is.
//
// It does not raise alerts and sheds no work: a node reports the Status, the owners of buffers
// size them by Size, and package memguard stops users' requests by Headroom.
package memlimit
