// Package server is one node: it opens the store, loads the live tree, wires the modules in
// server/internal to each other, runs their tasks, and stops within ten seconds. It owns that wiring
// and the life cycle of a data directory, and does not own any feature.
//
// # What callers may rely on
//
// A change that was confirmed is on disk, and the tree of its owner shows it. A caller cannot tell
// what is hidden from what is absent. A secret is never part of an answer.
package server
