// Package sqlbatch moves many values between Go and a prepared SQLite statement in one call. The
// driver makes a cgo call or an allocation for each value, which costs several times what SQLite
// spends on storing or finding it. The package owns no connection and no statement.
package sqlbatch

import "sync"

// Type is one of SQLite's fundamental datatypes, with the number that its C interface gives it.
type Type int32

// The datatypes. A floating-point value can be recognised, but not read or written.
const (
	Integer Type = 1 + iota
	Float
	Text
	Blob
	Null
)

// cell is one value. Its layout is that of the C struct of the same name.
type cell struct {
	value int64 // an integer, or the offset of a text or blob in Values.data
	size  int32
	typ   Type
}

// Values is a list of SQL values: the columns of one row, followed by those of the next. It holds
// no pointer per value.
type Values struct {
	cells []cell
	data  []byte
}

var pool = sync.Pool{New: func() any { return &Values{} }}

// New returns an empty list, which may reuse the memory of a released one.
func New() *Values {
	v, _ := pool.Get().(*Values)
	return v
}

// Release ends the use of the list, and of all bytes that it has returned.
func (v *Values) Release() {
	v.Reset()
	pool.Put(v)
}

// Reset empties the list. It overwrites the bytes, so that withdrawn data does not stay in memory.
func (v *Values) Reset() {
	clear(v.data)
	v.cells, v.data = v.cells[:0], v.data[:0]
}

// Len returns the number of values.
func (v *Values) Len() int { return len(v.cells) }

// Size returns the total length of the texts and blobs.
func (v *Values) Size() int { return len(v.data) }

// AddInts appends integers.
func (v *Values) AddInts(numbers ...int64) {
	for _, n := range numbers {
		v.cells = append(v.cells, cell{value: n, typ: Integer})
	}
}

// AddText appends a copy of a text.
func (v *Values) AddText(text string) {
	v.cells = append(v.cells, cell{int64(len(v.data)), int32(len(text)), Text})
	v.data = append(v.data, text...)
}

// AddBlob appends a copy of a blob, or NULL for nil.
func (v *Values) AddBlob(blob []byte) {
	typ := Blob
	if blob == nil {
		typ = Null
	}
	v.cells = append(v.cells, cell{int64(len(v.data)), int32(len(blob)), typ})
	v.data = append(v.data, blob...)
}

// Type returns the datatype of a value.
func (v *Values) Type(i int) Type { return v.cells[i].typ }

// Int returns an integer, or 0 for a value of another type.
func (v *Values) Int(i int) int64 {
	if c := &v.cells[i]; c.typ == Integer {
		return c.value
	}
	return 0
}

// Bytes returns a text or blob, or nil for a value of another type. It is valid until Reset.
func (v *Values) Bytes(i int) []byte {
	c := &v.cells[i]
	if c.size == 0 {
		return nil
	}
	end := c.value + int64(c.size)
	return v.data[c.value:end:end]
}
