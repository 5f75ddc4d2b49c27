//go:build !linux

package main

// scratchInMemory changes nothing, since only Linux has a known folder in memory.
func scratchInMemory() []string { return nil }
