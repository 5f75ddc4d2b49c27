package tree

import "math"

// Cursor is a reader's position in the changes of a tree. The zero value is before the first
// change. A reader that may fail should advance a copy, and store the copy once it has succeeded.
type Cursor struct {
	Seen uint64 // the change number up to which it has read
}

// Next returns the changes that the cursor has not seen, filtered as by ChangesOf, and moves past them.
//
// missed means that the tree has forgotten some of those removals. The reader must then compare what
// it remembers with the tree, or it keeps contexts that are gone.
func (c *Cursor) Next(t *Tree, keep func(*Context) bool, keepTombstone func(*Tombstone) bool) (d Delta, missed bool) {
	d = t.ChangesOf(c.Seen, math.MaxInt32, keep, keepTombstone)
	missed = c.Seen+1 < d.Horizon
	c.Seen = d.Through
	return d, missed
}
