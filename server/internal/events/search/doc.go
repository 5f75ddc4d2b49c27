// Package search searches and counts events at this node and at the nodes mounted in it, within
// limits of time and memory. It does not copy events; package replication does.
package search
