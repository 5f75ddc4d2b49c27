// Package server is one node: it opens the store, loads the live tree, wires the modules in
// server/internal to each other, runs their tasks, and stops within ten seconds. It owns that wiring
// and the life cycle of a data directory, and does not own any feature.
//
// # What callers may rely on
//
// A confirmed change is on disk, and its owner's tree shows it. A caller cannot tell a hidden
// context from one that does not exist. No response contains a secret.
package server
