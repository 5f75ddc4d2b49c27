// Package releases knows which release this program is, which versions a node has run, and which version
// all members of its cluster have reached. A module asks it only whether a stored format may be written
// yet. It does not change stored settings, which package migration does.
package releases
