package tree

import "math"

// Cursor is a reader's position in the changes of a tree. The zero value is before the first change. A
// reader that may fail reads from a copy, and keeps that once it has succeeded.
type Cursor struct {
	Seen uint64 // the change number up to which it has read
}

// Next returns the changes that the cursor has not seen, filtered as by ChangesOf, and moves past them.
//
// missed means that the tree has forgotten some of those removals. The reader must then compare what
// it remembers with the tree, or it keeps contexts that are gone.
func (c *Cursor) Next(t *Tree, keep func(*Context) bool, gone func(*Tombstone) bool) (d Delta, missed bool) {
	d = t.ChangesOf(c.Seen, math.MaxInt32, keep, gone)
	missed = c.Seen+1 < d.Horizon
	c.Seen = d.Through
	return d, missed
}
