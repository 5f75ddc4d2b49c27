package columnar

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/klauspost/compress/zstd"
)

// A block ends at either limit. Larger blocks compress better; smaller ones make reading a few rows
// cheaper, and lose fewer to one damaged part.
const (
	MaxBlockRows = 8192
	blockBytes   = 4 << 20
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

// keyCounterBits is how many low bits of a key are not its time.
const keyCounterBits = 11

// Committed is when the row was committed, in microseconds.
func (r *Row) Committed() int64 { return r.Key>>keyCounterBits - r.Late }

// summary is what the directory says of a block.
type summary struct {
	rows             int
	first, last      int64 // keys
	earliest, latest int64 // commit times
	severity         int64 // the highest
}

// Writer makes the parts of one file. After an error it must not be used again.
type Writer struct {
	put       func(id int64, part []byte) error
	encoder   *zstd.Encoder
	fast      *zstd.Encoder // for digits, in which a thorough search finds only chance matches
	blockRows int
	blocks    []summary
	last      int64 // key

	// The block that is being filled.
	block   summary
	bytes   int
	numbers [8][]int64
	texts   [3]textWriter
	words   wordSet
}

// NewWriter returns a writer that hands each part to put. Blocks have at most so many rows; 0 is
// MaxBlockRows.
func NewWriter(put func(id int64, part []byte) error, blockRows int) (*Writer, error) {
	if blockRows <= 0 || blockRows > MaxBlockRows {
		blockRows = MaxBlockRows
	}
	encoder, err := newEncoder(zstd.SpeedDefault)
	fast, another := newEncoder(zstd.SpeedFastest)
	return &Writer{put: put, encoder: encoder, fast: fast, blockRows: blockRows}, errors.Join(err, another)
}

func newEncoder(level zstd.EncoderLevel) (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderLevel(level), zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false), zstd.WithWindowSize(1<<20),
		zstd.WithAllLitEntropyCompression(true), zstd.WithZeroFrames(true))
}

// Add appends a row, whose key must be positive and above all before it. words are those of its
// message, each followed by a space.
func (w *Writer) Add(r *Row, words []byte) error {
	size := len(r.Message) + len(r.Header) + len(r.Fields)
	if r.Key <= w.last || size > maxPartBytes/2 {
		return fmt.Errorf("row %d of %d bytes cannot follow row %d", r.Key, size, w.last)
	}
	b, committed := &w.block, r.Committed()
	if b.rows == 0 {
		*b = summary{first: r.Key, earliest: committed, latest: committed, severity: math.MinInt64}
	}
	b.rows, b.last, w.last = b.rows+1, r.Key, r.Key
	b.earliest, b.latest, b.severity = min(b.earliest, committed), max(b.latest, committed), max(b.severity, r.Severity)
	for i, value := range [...]int64{r.Key, r.Number, r.Severity, r.Late, r.Context, r.Source, r.Name, r.Time} {
		w.numbers[i] = append(w.numbers[i], value)
	}
	for i, text := range [...][]byte{r.Message, r.Header, r.Fields} {
		w.texts[i].add(text)
	}
	w.words.add(words)
	if w.bytes += size; b.rows < w.blockRows && w.bytes < blockBytes {
		return nil
	}
	return w.flush()
}

func (w *Writer) flush() error {
	if w.block.rows == 0 {
		return nil
	}
	var parts [partFilter + 1][]byte
	n := &w.numbers
	parts[partIdentity] = appendValues(appendDeltas(appendDeltas(nil, n[0]), n[1]), n[2])
	parts[partIdentitySpare] = parts[partIdentity]
	parts[partAttributes] = appendValues(appendValues(appendValues(appendDeltas(nil, n[3]), n[4]), n[5]), n[6])
	parts[partTimes] = appendDeltas(nil, n[7])
	for i := range w.texts {
		parts[partMessage+2*i], parts[partMessageDigits+2*i] = w.texts[i].finish()
	}
	parts[partFilter] = w.words.finish()
	for part, content := range parts {
		id, encoder := partID(len(w.blocks), part), w.encoder
		switch part {
		case partMessageDigits, partHeaderDigits, partFieldsDigits:
			encoder = w.fast
		case partFilter:
			encoder = nil // it is random
		}
		if err := w.put(id, pack(id, content, encoder)); err != nil {
			return err
		}
	}
	w.blocks, w.block, w.bytes = append(w.blocks, w.block), summary{}, 0
	for i := range n {
		n[i] = n[i][:0]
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
	return errors.Join(w.put(directoryID, pack(directoryID, content, nil)), w.put(directoryID+1, pack(directoryID+1, content, nil)))
}
