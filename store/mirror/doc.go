// Package mirror caches what a node has mounted, in one file for each mount, and the last values of
// all variables. Package store opens and closes the caches, since an epoch's change numbers depend on
// them. This package does not decide what is mirrored, or for how long (package peering).
//
// # Guarantees
//
// mirrors/*.db and values.db are caches. They are written asynchronously and may lag behind memory,
// and losing one only costs a comparison with the peer. Each is consistent: it contains everything
// up to the position that it records.
package mirror
