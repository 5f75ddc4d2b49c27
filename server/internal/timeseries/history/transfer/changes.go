package transfer

import (
	"encoding/binary"

	"banyan/model"
	"banyan/tree"
)

// MaxRevisions is how many revisions an answer lists; further ones come with the next.
const MaxRevisions = 1000

// ChangesQuery asks the owner of a context what has changed in its history.
type ChangesQuery struct {
	At model.Path
	// Epoch, Position and Revision are those of the last answer. With a Revision of 0, revisions are
	// listed from now on.
	Epoch    int64
	Position uint64
	Revision int64
}

// Changes is the answer. It has paths of the tree of the node that holds it.
type Changes struct {
	Scope    model.Path // it covers the owner's contexts at and below this path
	Epoch    int64      // when the owner started, in Unix microseconds
	Position uint64     // in new points; it has a meaning only within its epoch
	All      bool       // any series may have new points
	Contexts []Change

	Revision  int64 // the number up to which revisions are listed
	More      bool
	Revisions []Revision
}

// Change is the variables of a context that have new points.
type Change struct {
	Path      model.Path
	Schema    uint64 // the first bytes of its hash
	Variables []byte // a bit for each variable of that schema
}

// Revision is a range that was changed behind the end of a series.
type Revision struct {
	At                  model.Address
	Number, From, Until int64
	Deleted             bool // what was read of it is void
	Corrected           bool // because samples were replaced
}

func shortHash(s *model.Schema) uint64 { return binary.BigEndian.Uint64(s.Hash[:]) }

// ChangeOf returns a change of none of the variables of a context.
func ChangeOf(c *tree.Context) Change {
	return Change{c.Path, shortHash(c.Schema), make([]byte, (len(c.Schema.Variables)+7)/8)}
}

// Has reports whether a variable may have changed. In another schema than its own, any may.
func (c *Change) Has(s *model.Schema, i int) bool {
	return c.Schema != shortHash(s) || i/8 < len(c.Variables) && c.Variables[i/8]&(1<<(i%8)) != 0
}

// Set marks a variable as changed.
func (c *Change) Set(i int) { c.Variables[i/8] |= 1 << (i % 8) }
