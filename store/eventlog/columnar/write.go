package columnar

import (
	"encoding/binary"
)

// A block ends at either limit. Larger blocks compress better. Smaller ones make reading a few rows
// cheaper, and lose fewer rows to one damaged part.
const (
	MaxBlockRows = 8192
	BlockBytes   = 4 << 20
)

// Row is a stored event.
type Row struct {
	Key, Number, Severity int64
	Late                  int64 // microseconds between the commit and the time in Key
	Context, Source, Name int64
	Time                  int64
	Message               []byte
	Header, Fields        []byte
}

// keyCounterBits is how many low bits of a key are a counter. The high bits are a time.
const keyCounterBits = 11

// Committed is when the row was committed, in microseconds.
func (r *Row) Committed() int64 { return r.Key>>keyCounterBits - r.Late }

// summary is the directory's entry for a block.
type summary struct {
	rows             int
	first, last      int64 // keys
	earliest, latest int64 // commit times
	severity         int64 // the highest
}

// Writer makes the parts of one file. After an error it must not be used again.
type Writer struct {
	put       func(id int64, part []byte) error
	blockRows int
	blocks    []summary
	encoder   *Encoder // for Add
}

// NewWriter returns a writer that hands each part to put. Blocks have at most blockRows rows, and 0
// means MaxBlockRows.
func NewWriter(put func(id int64, part []byte) error, blockRows int) (*Writer, error) {
	if blockRows <= 0 || blockRows > MaxBlockRows {
		blockRows = MaxBlockRows
	}
	encoder, err := NewEncoder(func(to, _ []byte) []byte { return to })
	return &Writer{put: put, encoder: encoder, blockRows: blockRows}, err
}

// Add appends a row, whose key must be positive and higher than all earlier ones. words holds the
// words of its message, each followed by a space.
func (w *Writer) Add(r *Row, words []byte) error {
	e := w.encoder
	if err := e.Add(r); err != nil {
		return err
	}
	e.words.add(words)
	if e.block.rows < w.blockRows && e.bytes < BlockBytes {
		return nil
	}
	return w.flush()
}

func (w *Writer) flush() error {
	if w.encoder.block.rows == 0 {
		return nil
	}
	return w.Put(w.encoder.Finish(len(w.blocks)))
}

// Put writes a block from an Encoder, and is used instead of Add. Blocks may come in any order, but
// their keys must rise with their indexes, and none may be missing at Close.
func (w *Writer) Put(b *Block) error {
	for len(w.blocks) <= b.index {
		w.blocks = append(w.blocks, summary{})
	}
	w.blocks[b.index] = b.summary

	for part, data := range b.parts {
		if err := w.put(partID(b.index, part), data); err != nil {
			return err
		}
	}
	return nil
}

// Close writes the last block and the directory.
func (w *Writer) Close() error {
	if err := w.flush(); err != nil {
		return err
	}
	content := []byte{version}
	for _, b := range w.blocks {
		for _, n := range [...]int64{int64(b.rows), b.first, b.last, b.earliest, b.latest, b.severity} {
			content = binary.AppendVarint(content, n)
		}
	}
	if err := w.put(directoryID, pack(directoryID, content, nil)); err != nil {
		return err
	}
	return w.put(directoryID+1, pack(directoryID+1, content, nil))
}
