package segment

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/zstd"

	"banyan/internal/sys/atomicfile"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Summary describes a file.
type Summary struct {
	Low, High   int64 // the IDs of its first and its last series
	First, Last int64 // of all its blocks
	Size        int64 // of the file
	Total       int64 // the sum of Block.Size
}

// Writer writes a new file. Blocks must be added in the order of their series, and then of their
// times. Write errors are returned by Finish.
type Writer struct {
	Summary
	id     ID
	store  *Store
	file   *os.File
	out    *bufio.Writer
	packer *zstd.Encoder
	packed []byte // is reused

	shared    map[[sha256.Size]byte]extent
	copied    map[sharedTimes]extent
	directory []directoryEntry

	// The page and the series that are being written.
	first, previous int64
	headers         []header
	page, entry     []byte
}

// Create begins a file. Unless Finish succeeds, the caller must call Discard.
func (s *Store) Create(id ID) (*Writer, error) {
	if _, err := os.Stat(s.Dir); err != nil || !s.made.Load() {
		if err := atomicfile.MakeDirs(s.Dir, 0o700); err != nil {
			return nil, err
		}
		s.made.Store(true)
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false),
		zstd.WithWindowSize(64<<10), zstd.WithLowerEncoderMem(true), zstd.WithAllLitEntropyCompression(true))
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(s.Path(id), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}

	w := &Writer{id: id, store: s, file: file, out: bufio.NewWriterSize(file, 256<<10), packer: packer}
	w.shared = map[[sha256.Size]byte]extent{}
	w.copied = map[sharedTimes]extent{}
	w.write([]byte(magic))
	return w, nil
}

// Add appends a block, and returns its Block.Size. Its content is times followed by rest. If times is
// not empty, it is stored once for all blocks that have the same.
func (w *Writer) Add(series int64, span Span, times, rest []byte) int64 {
	b := Block{Span: span, data: rest}
	if len(times) > 0 {
		sum := sha256.Sum256(times)
		if _, known := w.shared[sum]; !known {
			w.shared[sum] = w.record(w.pack(times))
		}
		b.times = w.shared[sum]
	}
	if packed := w.pack(rest); len(packed) < len(rest) {
		b.data, b.packed = packed, true
	}
	return w.add(series, &b)
}

// Copy is Add for a block of another file, which it does not decompress.
func (w *Writer) Copy(series int64, b Block) (size int64, err error) {
	if from := (sharedTimes{b.file, b.times}); b.times.length > 0 {
		if _, known := w.copied[from]; !known {
			packed, err := w.store.record(b.file, b.times)
			if err != nil {
				return 0, err
			}
			w.copied[from] = w.record(packed)
		}
		b.times = w.copied[from]
	}
	return w.add(series, &b), nil
}

func (w *Writer) pack(data []byte) []byte {
	w.packed = w.packer.EncodeAll(data, w.packed[:0])
	return w.packed[min(len(zstdMagic), len(w.packed)):]
}

func (w *Writer) add(series int64, b *Block) int64 {
	if series != w.High {
		w.endSeries()
	}
	if w.Total == 0 {
		w.Low, w.First = series, b.First
	}
	w.High = series
	w.First, w.Last = min(w.First, b.First), max(w.Last, b.Last)
	w.Total += b.Size()

	h := header{b.Span, b.times}
	index := slices.Index(w.headers, h)
	if index < 0 {
		index = len(w.headers)
		w.headers = append(w.headers, h)
	}
	index <<= 1
	if b.packed {
		index |= 1
	}
	w.entry = codec.AppendText(binary.AppendUvarint(w.entry, uint64(index)), b.data)
	return b.Size()
}

func (w *Writer) endSeries() {
	if len(w.entry) == 0 {
		return
	}
	if len(w.page) == 0 {
		w.first, w.previous = w.High, w.High
	}
	w.page = codec.AppendText(binary.AppendUvarint(w.page, uint64(w.High-w.previous)), w.entry)
	w.previous, w.entry = w.High, w.entry[:0]

	const headerSize = 16
	if len(w.page)+headerSize*len(w.headers) >= pageSize {
		w.endPage()
	}
}

func (w *Writer) endPage() {
	if len(w.page) > 0 {
		at := w.record(append(appendHeaders(nil, w.headers), w.page...))
		w.directory = append(w.directory, directoryEntry{w.first, at})
		w.headers, w.page = w.headers[:0], w.page[:0]
	}
}

func (w *Writer) record(data []byte) extent {
	at := extent{uint32(w.Size), uint32(len(data) + crcSize)}
	w.write(data)
	w.write(binary.LittleEndian.AppendUint32(nil, checksum(w.id, at.offset, data)))
	return at
}

func (w *Writer) write(data []byte) {
	w.Size += int64(len(data))
	_, _ = w.out.Write(data) // Flush returns the error
}

// Finish completes the file, and makes it and its name durable.
func (w *Writer) Finish() error {
	w.endSeries()
	w.endPage()
	at := w.record(appendDirectory(nil, w.directory))
	w.write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, at.offset), at.length))
	if w.Size > math.MaxUint32 {
		return errors.New("a file of history would exceed 4 GiB")
	}

	if err := w.out.Flush(); err != nil {
		return err
	}
	if err := atomicfile.Sync(w.file); err != nil {
		return err
	}
	if err := w.file.Close(); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(w.file.Name()))
}

// Discard deletes a file that nothing refers to yet.
func (w *Writer) Discard() {
	_ = w.file.Close()
	_ = os.Remove(w.file.Name()) // if this fails, package disk deletes it later
}
