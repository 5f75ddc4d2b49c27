package logfile

import (
	"encoding/binary"

	"banyan/model"
)

// mark is the checkpoint that is stored with the events: the read positions of all files. Its
// maximum size (100 names of 255 bytes, with 2 former files each) is about 45 KB.
type mark struct {
	path    string // value of the path setting; the positions apply only to it
	scanned int64  // time of the last scan, in nanoseconds; newer files are unseen
	trails  []markedTrail
}

// markedTrail is the stored state of one file name.
type markedTrail struct {
	name       string
	since      int64
	files      []markedFile // oldest first, in the order in which the files had this name
	hasCurrent bool         // the last of them is the current file
}

// markedFile is the stored read position of one file.
type markedFile struct {
	id identity
	fingerprint
	part    int64
	modTime int64
}

const markVersion = 1

func (m *mark) encode() []byte {
	b := []byte{markVersion}
	text := func(s string) { b = append(binary.AppendUvarint(b, uint64(len(s))), s...) }
	text(m.path)
	b = binary.AppendVarint(b, m.scanned)
	b = binary.AppendUvarint(b, uint64(len(m.trails)))
	for _, t := range m.trails {
		text(t.name)
		b = binary.AppendVarint(b, t.since)
		b = binary.AppendUvarint(b, uint64(len(t.files)))
		for _, f := range t.files {
			b = binary.AppendUvarint(b, f.id.device)
			b = binary.AppendUvarint(b, f.id.inode)
			b = binary.AppendVarint(b, f.offset)
			b = binary.BigEndian.AppendUint32(b, f.head)
			b = binary.BigEndian.AppendUint32(b, f.tail)
			b = binary.AppendVarint(b, f.part)
			b = binary.AppendVarint(b, f.modTime)
		}
		if t.hasCurrent {
			b = append(b, 1)
		} else {
			b = append(b, 0)
		}
	}
	return b
}

// markReader decodes a mark. After the first error it returns only zeros.
type markReader struct {
	rest []byte
	bad  bool
}

func (r *markReader) take(n uint64) []byte {
	if r.bad || n > uint64(len(r.rest)) {
		r.bad, r.rest = true, nil
		return make([]byte, min(n, 8))
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *markReader) uint() uint64 {
	v, n := binary.Uvarint(r.rest)
	r.take(uint64(max(n, 0)))
	r.bad = r.bad || n <= 0
	return v
}

func (r *markReader) int() int64 {
	v, n := binary.Varint(r.rest)
	r.take(uint64(max(n, 0)))
	r.bad = r.bad || n <= 0
	return v
}

// count reads a number of items, each of which takes at least one byte.
func (r *markReader) count() int {
	n := r.uint()
	if n > uint64(len(r.rest)) {
		r.bad = true
	}
	if r.bad {
		return 0
	}
	return int(n)
}

func decodeMark(data []byte) (*mark, error) {
	r := markReader{rest: data}
	if version := r.take(1)[0]; version != markVersion {
		return nil, model.Errorf(model.KindUnsupported, "the read position was stored by another version of the program; recreate the device to start over")
	}
	m := &mark{path: string(r.take(r.uint())), scanned: r.int()}
	for range r.count() {
		t := markedTrail{name: string(r.take(r.uint())), since: r.int()}
		for range r.count() {
			f := markedFile{id: identity{r.uint(), r.uint()}}
			f.offset = r.int()
			f.head = binary.BigEndian.Uint32(r.take(4))
			f.tail = binary.BigEndian.Uint32(r.take(4))
			f.part, f.modTime = r.int(), r.int()
			r.bad = r.bad || f.offset < 0 || f.part < 0
			t.files = append(t.files, f)
		}
		t.hasCurrent = r.take(1)[0] == 1 && len(t.files) > 0
		m.trails = append(m.trails, t)
	}
	if r.bad || len(r.rest) > 0 {
		return nil, model.Errorf(model.KindCorrupt, "the stored read position is damaged")
	}
	return m, nil
}
