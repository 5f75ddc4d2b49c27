package segment

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"banyan/server/internal/timeseries/history/archive/codec"
)

const (
	magic       = "banyan history 1\n"
	zstdMagic   = "\x28\xb5\x2f\xfd"
	suffix      = ".seg"
	trailerSize = 8
	// pageSize ends a page after the series that reaches it. A lookup reads one page.
	pageSize = 4 << 10
)

// ID names a file.
type ID int64

// Name returns the name of the file in its directory.
func (id ID) Name() string { return fmt.Sprintf("%016x%s", int64(id), suffix) }

// ParseName is the reverse of ID.Name.
func ParseName(name string) (id ID, ok bool) {
	n, err := strconv.ParseInt(strings.TrimSuffix(name, suffix), 16, 64)
	return ID(n), err == nil && ID(n).Name() == name
}

// Span describes the time range and the number of rows of a block.
type Span struct {
	First, Last int64
	// Previous is the time of the last row that the series had before, or 0. It shows whether
	// anything is missing between two blocks.
	Previous int64
	Count    int
}

// Block is a stored block. Reader.Read returns its content.
type Block struct {
	Span
	file   ID
	times  extent // its shared prefix; of length 0 if it shares none
	data   []byte
	packed bool
}

// Size returns about how many bytes the block takes, without its share of the times.
func (b *Block) Size() int64 { return int64(len(b.data)) + 2 }

// extent is the position of a record in the file, including its checksum.
type extent struct{ offset, length uint32 }

// header is what neighbouring blocks usually have in common.
type header struct {
	Span
	times extent
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum covers the file's ID and the offset too, so that it fails for an intact but misplaced record.
func checksum(id ID, offset uint32, record []byte) uint32 {
	return crc32.Update(uint32(id)^uint32(id>>32)^offset, castagnoli, record)
}

func appendHeaders(to []byte, headers []header) []byte {
	to = binary.AppendUvarint(to, uint64(len(headers)))
	var before header
	for _, h := range headers {
		to = binary.AppendVarint(to, h.First-before.First)
		to = binary.AppendUvarint(to, uint64(h.Last-h.First))
		to = binary.AppendUvarint(to, uint64(h.First-h.Previous))
		to = binary.AppendUvarint(to, uint64(h.Count))
		to = binary.AppendUvarint(to, uint64(h.times.length))
		if h.times.length > 0 {
			to = binary.AppendUvarint(to, uint64(h.times.offset))
		}
		before = h
	}
	return to
}

// page is a record of blocks whose headers are decoded.
type page struct {
	extent
	first   int64 // the ID of its first series
	headers []header
	series  []byte
}

func parsePage(record []byte, at directoryEntry) *page {
	in := codec.Input{Data: record}
	p := &page{extent: at.extent, first: at.first, headers: make([]header, in.Count(len(record)))}
	var first int64
	for i := range p.headers {
		h := &p.headers[i]
		first += in.Signed()
		h.First = first
		h.Last = first + int64(in.Unsigned())
		h.Previous = first - int64(in.Unsigned())
		h.Count = int(in.Unsigned())
		h.times.length = uint32(in.Unsigned())
		if h.times.length > 0 {
			h.times.offset = uint32(in.Unsigned())
		}
	}
	p.series = in.Data
	return p
}

// appendBlocks appends the blocks of one series.
func (p *page) appendBlocks(to []Block, file ID, series int64) ([]Block, error) {
	in := codec.Input{Data: p.series}
	for id := p.first; len(in.Data) > 0; {
		id += int64(in.Unsigned())
		entry := codec.Input{Data: in.Bytes()}
		if id > series {
			return to, nil
		} else if id < series {
			continue
		}

		for len(entry.Data) > 0 {
			index, data := entry.Unsigned(), entry.Bytes()
			if index>>1 >= uint64(len(p.headers)) {
				return to, codec.ErrDamaged
			}
			h := &p.headers[index>>1]
			to = append(to, Block{Span: h.Span, file: file, times: h.times, data: data, packed: index&1 != 0})
		}
		return to, entry.End()
	}
	return to, in.End()
}

type directoryEntry struct {
	first int64 // the ID of the page's first series
	extent
}

func appendDirectory(to []byte, pages []directoryEntry) []byte {
	var before directoryEntry
	for _, p := range pages {
		to = binary.AppendUvarint(to, uint64(p.first-before.first))
		to = binary.AppendUvarint(to, uint64(p.offset-before.offset-before.length))
		to = binary.AppendUvarint(to, uint64(p.length))
		before = p
	}
	return to
}

func parseDirectory(record []byte) (pages []directoryEntry, err error) {
	in := codec.Input{Data: record}
	for p := (directoryEntry{}); len(in.Data) > 0; {
		p.first += int64(in.Unsigned())
		p.offset += p.length + uint32(in.Unsigned())
		p.length = uint32(in.Unsigned())
		pages = append(pages, p)
	}
	return pages, in.End()
}
