// Package disk is a simulated disk for tests. It loses unsynced data at a power cut, and fails on
// demand. It is mounted as a directory (Mount), so the real program runs on it with all its files,
// including SQLite's shared memory.
//
// # What survives
//
// It tracks each file's fsynced content and later writes, and each directory's fsynced entries. At
// a Cut, the fsynced state survives, plus a random part of the rest. Each sector of each write
// survives independently, and may be torn. Of the directory changes, either the oldest or any
// subset survive, but a rename is atomic. Holes may hold zeros or garbage. An fsync of a file does
// not make its name durable; that needs an fsync of the directory. A failed fsync of a file drops
// the pending writes, as Linux does: the next fsync succeeds, but the data is lost at the cut. A
// failed fsync of a directory drops nothing, because a file system that cannot write its journal
// stops altogether.
//
// This loses more than most file systems, but no more than POSIX allows. There are two exceptions
// in the program's favour: a write never damages adjacent bytes (SQLite's "powersafe overwrite"),
// and a file's owner and mode are durable at once.
//
// It uses FUSE because an SQLite VFS would miss the keys, settings and backups that are written
// directly, and a preloaded library would miss everything, since Go makes its own system calls. The
// kernel's page cache sits in front of it as with any disk, and maps SQLite's shared memory.
//
// It owns only the disk's behaviour, and does not start or stop programs. Only tests may import it.
// The process that mounts a disk must not map a file on it or start a program in one of its
// directories, because either would deadlock.
package disk
