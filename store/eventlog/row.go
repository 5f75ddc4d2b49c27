package eventlog

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"strings"
	"unsafe"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlbatch"
	"banyan/store/internal/sqlite"
)

// rowSum returns a row's checksum, and the scratch buffer, which then ends with the row's details.
func rowSum(r *columnar.Row, scratch []byte) (uint32, []byte) {
	scratch = scratch[:0]
	for _, n := range [...]int64{r.Key, r.Number, r.Time, r.Late, r.Severity, r.Context, r.Source, r.Name} {
		scratch = binary.LittleEndian.AppendUint64(scratch, uint64(n))
	}
	scratch = append(append(append(scratch, r.Message...), r.Header...), r.Fields...)
	return crc32.Checksum(scratch, sqlite.Castagnoli), scratch
}

// borrowed returns bytes as a string without copying. It is valid only while they do not change.
func borrowed(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// Flags in the first byte of encoded details.
const (
	detailFields = 1 << iota
	detailCount
	detailRawAround // the raw bytes before and after the message
	detailRaw       // the complete raw bytes
)

// appendDetails encodes the parts of an event that have no column, if any. wordOf returns the
// dictionary ID of a field's name.
func appendDetails(to []byte, e *model.Event, wordOf func(string) (int64, error)) ([]byte, error) {
	counted := e.Count > 1 || e.First != 0 || e.Last != 0
	if len(e.Fields) == 0 && len(e.Raw) == 0 && !counted {
		return to, nil
	}
	flags := len(to)
	to = append(to, 0)
	if counted {
		to[flags] |= detailCount
		to = binary.AppendUvarint(to, e.Count)
		to = binary.AppendVarint(to, int64(e.First))
		to = binary.AppendVarint(to, int64(e.Last-e.First))
	}
	if len(e.Raw) > 0 {
		if at := indexIn(e.Raw, e.Message); at >= 0 {
			to[flags] |= detailRawAround
			to = appendBytes(to, e.Raw[:at])
			to = appendBytes(to, e.Raw[at+len(e.Message):])
		} else {
			to[flags] |= detailRaw
			to = appendBytes(to, e.Raw)
		}
	}
	if len(e.Fields) == 0 {
		return to, nil
	}

	to[flags] |= detailFields
	to = binary.AppendUvarint(to, uint64(len(e.Fields)))
	for i := range e.Fields {
		name, err := wordOf(e.Fields[i].Name)
		if err != nil {
			return to, err
		}
		to = binary.AppendUvarint(to, uint64(name))
		if to, err = appendField(to, e.Fields[i].Value); err != nil {
			return to, err
		}
	}
	return to, nil
}

// indexIn returns the position of a message in its raw bytes, nearly always at their end, or -1.
func indexIn(raw []byte, message string) int {
	if at := len(raw) - len(message); at >= 0 && string(raw[at:]) == message {
		return at
	}
	if message == "" {
		return -1
	}
	return strings.Index(string(raw), message)
}

func appendBytes(to, b []byte) []byte { return append(binary.AppendUvarint(to, uint64(len(b))), b...) }

// appendField encodes a value by its type.
func appendField(to []byte, v model.Value) ([]byte, error) {
	to = append(to, byte(v.Type()))
	switch v.Type() {
	case model.TypeBool, model.TypeInt64, model.TypeTime, model.TypeDuration:
		return binary.AppendVarint(to, int64(v.Bits())), nil
	case model.TypeFloat64:
		return binary.LittleEndian.AppendUint64(to, v.Bits()), nil
	case model.TypeString:
		return append(binary.AppendUvarint(to, uint64(len(v.Text()))), v.Text()...), nil
	}
	encoded, err := sqlite.EncodeValue(v)
	return appendBytes(to, encoded), err
}

// details decodes what appendDetails wrote. It stops at the first invalid input.
type details struct {
	rest []byte
	bad  bool
}

func (d *details) uvarint() uint64 {
	n, size := binary.Uvarint(d.rest)
	return d.advance(n, size)
}

func (d *details) varint() int64 {
	n, size := binary.Varint(d.rest)
	return int64(d.advance(uint64(n), size))
}

// advance skips a varint of the given size and returns its value, or marks the input as invalid.
func (d *details) advance(n uint64, size int) uint64 {
	if size <= 0 {
		d.bad, d.rest = true, nil
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *details) bytes() []byte { return d.take(d.uvarint()) }

func (d *details) take(n uint64) []byte {
	if n > uint64(len(d.rest)) {
		d.bad, d.rest = true, nil
		return nil
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

// fieldsOf returns the tail of encoded details, which holds the fields.
func fieldsOf(encoded []byte) []byte {
	if len(encoded) == 0 {
		return nil
	}
	d := details{rest: encoded[1:]}
	if encoded[0]&detailCount != 0 {
		_, _, _ = d.uvarint(), d.varint(), d.varint()
	}
	if encoded[0]&detailRawAround != 0 {
		_, _ = d.bytes(), d.bytes()
	}
	if encoded[0]&detailRaw != 0 {
		d.bytes()
	}
	return d.rest
}

// into decodes details into an event whose message is already set.
func (d *details) into(e *model.Event, word func(int64) (string, error)) error {
	if len(d.rest) == 0 {
		return nil
	}
	flags := d.take(1)[0]
	if flags&detailCount != 0 {
		e.Count = d.uvarint()
		e.First = model.Time(d.varint())
		e.Last = e.First + model.Time(d.varint())
	}
	if flags&detailRawAround != 0 {
		before, behind := d.bytes(), d.bytes()
		e.Raw = append(append(append(make([]byte, 0, len(before)+len(e.Message)+len(behind)), before...), e.Message...), behind...)
	}
	if flags&detailRaw != 0 {
		e.Raw = append([]byte(nil), d.bytes()...)
	}
	if flags&detailFields != 0 {
		if err := d.fields(e, word); err != nil {
			return err
		}
	}
	if d.bad || len(d.rest) > 0 {
		return model.Errorf(model.KindCorrupt, "the details of an event cannot be decoded")
	}
	return nil
}

func (d *details) fields(e *model.Event, word func(int64) (string, error)) error {
	n := d.uvarint()
	if n > model.MaxEventFields {
		d.bad = true
		return nil
	}
	e.Fields = make([]model.Argument, 0, n)
	for range n {
		id := d.uvarint()
		value, err := d.value()
		if err != nil || d.bad {
			return err
		}
		name, err := word(int64(min(id, math.MaxInt64)))
		if err != nil {
			return err
		}
		e.Fields = append(e.Fields, model.Argument{Name: name, Value: value})
	}
	return nil
}

func (d *details) value() (model.Value, error) {
	sort := d.take(1)
	if d.bad {
		return model.Value{}, nil
	}
	switch t := model.Type(sort[0]); t {
	case model.TypeBool, model.TypeInt64, model.TypeTime, model.TypeDuration:
		return model.Scalar(t, uint64(d.varint())), nil
	case model.TypeFloat64:
		if bits := d.take(8); bits != nil {
			return model.Scalar(t, binary.LittleEndian.Uint64(bits)), nil
		}
		return model.Value{}, nil
	case model.TypeString:
		return model.String(string(d.bytes())), nil
	}
	return sqlite.DecodeValue(d.bytes())
}

// encode builds an event's row. A local event is committed on arrival. A copied one keeps its
// original commit time, to the microsecond, so that it sorts the same on every node.
func (w *segmentWriter) encode(e *model.Event, number uint64, arrived model.Time, committed *model.Time) error {
	if w.contextID == 0 || w.contextOf != e.Context {
		id, err := w.id(string(sqlite.EncodeID(e.Context)))
		if err != nil {
			return err
		}
		w.contextOf, w.contextID = e.Context, id
	}
	source, err := w.id(e.Source)
	if err != nil {
		return err
	}

	name, err := w.id(e.Name)
	if err != nil {
		return err
	}
	from := len(w.arena)
	if w.arena, err = appendDetails(w.arena, e, w.id); err != nil {
		return err
	}
	w.now.Key = max(w.now.Key+1, model.EventKeyAt(arrived))
	w.now.Counts[e.Severity]++
	if isDisplaced(w.now.Key, arrived) {
		w.late.displaced.add(w.now.Key)
		if committed == nil {
			committed = new(arrived)
		}
	}

	late := int64(0)
	if committed != nil {
		late = int64(w.now.Key.Time()-max(*committed, 0)) / 1000
		w.late.add(late)
	}
	w.rows = append(w.rows, columnar.Row{
		Key: int64(w.now.Key), Number: int64(number), Time: int64(e.Time), Late: late, Severity: int64(e.Severity), Context: w.contextID, Source: source,
		Name: name, Message: unsafe.Slice(unsafe.StringData(e.Message), len(e.Message)), Header: w.arena[from:], // with the fields
	})
	return nil
}

// insert writes the rows.
func (w *segmentWriter) insert() error {
	var batch rowBatch
	table := w.session.Bulk("INSERT INTO events ("+eventColumns+")", eventColumnCount, "")
	err := table.Write(len(w.rows), func(i int, to *sqlbatch.Values) error {
		batch.Values = to
		batch.add(&w.rows[i])
		return nil
	})
	clear(w.rows) // release the messages now
	return err
}
