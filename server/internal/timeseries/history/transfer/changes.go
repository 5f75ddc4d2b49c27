package transfer

import (
	"encoding/binary"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// MaxRevisions is the maximum number of revisions in an answer. The next answer has further ones.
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

// Changes answers a ChangesQuery. Its paths refer to the tree of the node that holds the answer.
type Changes struct {
	Scope    model.Path // it covers the owner's contexts at and below this path
	Epoch    int64      // when the owner started, in Unix microseconds
	Position uint64     // the owner's position in its sequence of new points; valid only within its epoch
	All      bool       // any series may have new points
	Contexts []Change

	Revision  int64 // the number up to which revisions are listed
	More      bool  // the owner has further revisions
	Revisions []Revision
}

// Change lists the variables of a context that have new points.
type Change struct {
	Path      model.Path
	Schema    uint64 // the first bytes of its hash
	Variables []byte // a bit for each variable of that schema
}

// Revision is a time range of a series that was changed after later samples had been stored.
type Revision struct {
	At                  model.Address
	Number, From, Until int64
	Deleted             bool // samples that were read from the range earlier are no longer valid
	Corrected           bool // the range was deleted in order to replace its samples
	archive.UnitChange
}

func shortHash(s *model.Schema) uint64 { return binary.BigEndian.Uint64(s.Hash[:]) }

// ChangeOf returns a Change for a context in which no variable is marked yet.
func ChangeOf(c *tree.Context) Change {
	return Change{c.Path, shortHash(c.Schema), make([]byte, (len(c.Schema.Variables)+7)/8)}
}

// Has reports whether variable i may have changed. If s is not the schema of the change, any
// variable may have.
func (c *Change) Has(s *model.Schema, i int) bool {
	return c.Schema != shortHash(s) || i/8 < len(c.Variables) && c.Variables[i/8]&(1<<(i%8)) != 0
}

// Set marks a variable as changed.
func (c *Change) Set(i int) { c.Variables[i/8] |= 1 << (i % 8) }
