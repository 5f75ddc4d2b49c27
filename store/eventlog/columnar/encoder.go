package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"github.com/klauspost/compress/zstd"
)

// Splitter appends the words of a text, each followed by a space. It must treat all ASCII digits
// alike, and keep each of them as part of a word.
type Splitter func(to, text []byte) []byte

// Encoder turns rows into blocks. Several can work for one Writer, each on a goroutine of its own.
type Encoder struct {
	split    Splitter
	thorough *zstd.Encoder
	fast     *zstd.Encoder // for digits, in which a thorough search finds only chance matches

	// The block that is being filled.
	block    summary
	bytes    int           // the total size of its texts
	numbers  [8][]int64    // the numeric columns, in the order of the list in Add
	texts    [3]textWriter // message, header and fields
	words    wordSet
	numbered [][]byte // for each template of a message, its words that have digits
	scratch  []byte
}

// Block is a finished block.
type Block struct {
	index   int
	summary summary
	parts   [partFilter + 1][]byte
}

// NewEncoder returns an encoder whose filters have the words that split finds in the messages.
func NewEncoder(split Splitter) (*Encoder, error) {
	thorough, err := newCompressor(zstd.SpeedDefault)
	fast, fastErr := newCompressor(zstd.SpeedFastest)
	return &Encoder{split: split, thorough: thorough, fast: fast}, errors.Join(err, fastErr)
}

func newCompressor(level zstd.EncoderLevel) (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderLevel(level), zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false), zstd.WithWindowSize(1<<20),
		zstd.WithAllLitEntropyCompression(true), zstd.WithZeroFrames(true))
}

// Add appends a row, whose key must be positive and higher than all earlier ones. The caller must
// end a block at MaxBlockRows, or once it has BlockBytes.
func (e *Encoder) Add(r *Row) error {
	b, committed := &e.block, r.Committed()
	size := len(r.Message) + len(r.Header) + len(r.Fields)
	if r.Key <= b.last || size > maxPartBytes/2 || b.rows == MaxBlockRows {
		return fmt.Errorf("row %d of %d bytes cannot follow row %d", r.Key, size, b.last)
	}

	if b.rows == 0 {
		*b = summary{first: r.Key, earliest: committed, latest: committed, severity: math.MinInt64}
	}
	b.rows, b.last = b.rows+1, r.Key
	b.earliest = min(b.earliest, committed)
	b.latest = max(b.latest, committed)
	b.severity = max(b.severity, r.Severity)
	e.bytes += size

	for i, value := range [...]int64{r.Key, r.Number, r.Severity, r.Late, r.Context, r.Source, r.Name, r.Time} {
		e.numbers[i] = append(e.numbers[i], value)
	}
	e.addWords(e.texts[0].add(r.Message))
	e.texts[1].add(r.Header)
	e.texts[2].add(r.Fields)
	return nil
}

// addWords adds the words of a message to the filter. Messages with the same template differ only in
// the words that have digits, so each template is split only once.
func (e *Encoder) addWords(id int64, template, digits []byte) {
	if id == int64(len(e.numbered)) {
		e.scratch = e.split(e.scratch[:0], template)
		numbered := e.scratch[:0]
		for word := range bytes.SplitAfterSeq(e.scratch, []byte(" ")) {
			if bytes.IndexByte(word, '0') >= 0 {
				numbered = append(numbered, word...)
			} else {
				e.words.add(word)
			}
		}
		e.numbered = append(e.numbered, bytes.Clone(numbered))
	}

	e.scratch = append(e.scratch[:0], e.numbered[id]...)
	putDigits(e.scratch, digits, 0, 1)
	e.words.add(e.scratch)
}

// Finish encodes the rows added so far, of which there must be at least one, as the block with this
// index in its file.
func (e *Encoder) Finish(index int) *Block {
	b := &Block{index: index, summary: e.block}
	n, parts := &e.numbers, &b.parts
	parts[partIdentity] = appendValues(appendDeltas(appendDeltas(nil, n[0]), n[1]), n[2])
	parts[partIdentitySpare] = parts[partIdentity]
	parts[partAttributes] = appendValues(appendValues(appendValues(appendDeltas(nil, n[3]), n[4]), n[5]), n[6])
	parts[partTimes] = appendDeltas(nil, n[7])
	for i := range e.texts {
		parts[partMessage+2*i], parts[partMessageDigits+2*i] = e.texts[i].finish()
	}
	for _, mark := range splitMarks {
		e.words.put(hashWord(mark))
	}
	parts[partFilter] = e.words.finish()

	for part, content := range parts {
		compressor := e.thorough
		switch part {
		case partMessageDigits, partHeaderDigits, partFieldsDigits:
			compressor = e.fast
		case partFilter:
			compressor = nil // a Bloom filter does not compress
		}
		parts[part] = pack(partID(index, part), content, compressor)
	}

	e.block = summary{last: e.block.last}
	e.bytes = 0
	e.numbered = e.numbered[:0]
	for i := range n {
		n[i] = n[i][:0]
	}
	return b
}
