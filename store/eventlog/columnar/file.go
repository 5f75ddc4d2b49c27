package columnar

import (
	"errors"
	"fmt"
	"sort"
	"sync"
	"sync/atomic"
	"weak"
)

// Source fetches a part. It must not reuse the returned memory. For a part that is missing or can
// never be read, the error wraps ErrDamaged. Any other error ends a scan.
type Source func(id int64) ([]byte, error)

// File is the directory of a set of blocks. It is safe for concurrent use.
type File struct {
	blocks  []summary
	spaced  []atomic.Bool // by block; see Cursor.mayHaveUnspaced
	damaged atomic.Bool

	mu sync.Mutex // guards recent
	// recent caches decoded blocks, for readers that page through one. The pointers are weak, so the
	// cache needs no limit in bytes.
	recent [8]weak.Pointer[block]
}

// Open reads the directory.
func Open(from Source) (*File, error) {
	f := &File{}
	content, err := f.contentOrSpare(from, directoryID, nil)
	if err == nil {
		f.blocks, err = decodeDirectory(content)
	}
	if err != nil {
		return nil, err
	}
	f.spaced = make([]atomic.Bool, len(f.blocks))
	return f, nil
}

func decodeDirectory(content []byte) (blocks []summary, err error) {
	in := input{left: content}
	if found := in.uvarint(); !in.bad && found != version {
		return nil, fmt.Errorf("%w: version %d", ErrVersion, found)
	}
	for last := int64(0); len(in.left) > 0; {
		rows := in.varint()
		b := summary{int(rows), in.varint(), in.varint(), in.varint(), in.varint(), in.varint()}
		validCount := rows >= 1 && rows <= MaxBlockRows
		ascending := b.first > last && b.last >= b.first
		if !validCount || !ascending {
			return nil, errMalformed
		}
		blocks = append(blocks, b)
		last = b.last
	}
	return blocks, in.end()
}

// Damaged reports whether a reader has found a damaged part, even one that it did not need.
func (f *File) Damaged() bool { return f.damaged.Load() }

// Blocks returns the blocks that may have rows for a query, judging by their summaries, in the
// query's order.
func (f *File) Blocks(q *Query) (found []int) {
	from := sort.Search(len(f.blocks), func(i int) bool { return f.blocks[i].last > q.After })
	until := sort.Search(len(f.blocks), func(i int) bool { return f.blocks[i].first >= q.Before })
	for n := range until - from {
		i := from + n
		if q.Newest {
			i = until - 1 - n
		}
		b := &f.blocks[i]
		overlaps := !q.Timed || b.latest >= q.From && b.earliest <= q.To
		if b.severity >= q.Severity && overlaps {
			found = append(found, i)
		}
	}
	return found
}

// Keys returns the first and the last key of a block.
func (f *File) Keys(block int) (first, last int64) {
	return f.blocks[block].first, f.blocks[block].last
}

// content fetches, verifies and decompresses a part.
func (f *File) content(from Source, id int64, scratch *Scratch) ([]byte, error) {
	part, err := from(id)
	if err == nil {
		part, err = unpack(id, part, scratch)
	}
	if errors.Is(err, ErrDamaged) {
		f.damaged.Store(true)
	}
	return part, err
}

// contentOrSpare is content for a part that is stored twice. It falls back to the second copy.
func (f *File) contentOrSpare(from Source, id int64, scratch *Scratch) ([]byte, error) {
	content, err := f.content(from, id, scratch)
	if err != nil {
		if spare, spareErr := f.content(from, id+1, scratch); spareErr == nil {
			return spare, nil
		}
	}
	return content, err
}

// block has the columns that were decoded so far.
type block struct {
	index      int
	identity   lazy[identity]
	attributes lazy[attributes]
	times      lazy[[]int64]
	templates  [3]lazy[templateColumn]
	digits     [3]lazy[digitColumn]
}

type identity struct{ keys, numbers, severities []int64 }

type attributes struct{ late, contexts, sources, names []int64 }

func (f *File) block(index int) *block {
	f.mu.Lock()
	defer f.mu.Unlock()
	slot := &f.recent[index%len(f.recent)]
	b := slot.Value()
	if b == nil || b.index != index {
		b = &block{index: index}
		*slot = weak.Make(b)
	}
	return b
}

// lazy is a column that is decoded on first use. Two readers may both decode it.
type lazy[T any] struct{ atomic.Pointer[T] }

func (l *lazy[T]) get(fetch func() ([]byte, error), decode func([]byte) (*T, error)) (*T, error) {
	if column := l.Load(); column != nil {
		return column, nil
	}
	content, err := fetch()
	if err != nil {
		return nil, err
	}
	column, err := decode(content)
	if err != nil {
		return nil, err
	}
	l.Store(column)
	return column, nil
}

func decodeIdentity(in input, block *summary) (*identity, error) {
	c := &identity{in.deltas(block.rows), in.deltas(block.rows), in.values(block.rows)}
	for row := 1; row < block.rows; row++ {
		in.bad = in.bad || c.keys[row] <= c.keys[row-1]
	}
	in.bad = in.bad || c.keys[0] != block.first || c.keys[block.rows-1] != block.last
	return c, in.end()
}

func decodeAttributes(in input, rows int) (*attributes, error) {
	c := &attributes{in.deltas(rows), in.values(rows), in.values(rows), in.values(rows)}
	return c, in.end()
}

func decodeTimes(in input, rows int) (*[]int64, error) {
	times := in.deltas(rows)
	return &times, in.end()
}
