// Package atomicfile writes files and directories so that they survive a power cut. If a function
// succeeds, its result is on disk; if it fails, no partial file is left under the final name.
//
// It owns the sequence of write, fsync, rename and directory fsync for all files other than
// databases. It does not own their content.
//
// # Why not os.WriteFile and os.Rename
//
// The kernel caches a file's data and its name separately. After a power cut, a renamed file can be
// empty, and a new directory can vanish with everything that was fsynced in it. A failed fsync must
// not be retried either: the retry succeeds although the data is lost. Callers must therefore give
// up on an error.
package atomicfile
