package codec

import (
	"encoding/binary"
	"strings"

	"banyan/model"
)

// Codes that occur in buffers, and never in blocks.
const (
	// MarkRepeat means that the point before it recurs at each later beat of the series' pulse, up to
	// the time of the mark.
	MarkRepeat = MarkThrough - 1
	// MarkUnit has as its text the unit of the values from its time on.
	MarkUnit = MarkThrough - 2
)

// NewestLoose returns the time and the code of the newest point in a buffer.
func NewestLoose(t model.Type, data []byte) (newest Point) {
	var previous Point
	for in := NewBuffer(data); len(in.Data) > 0; {
		if p := in.Next(t); p.Code == MarkRepeat {
			previous.Time = p.Time
		} else if p.Code != MarkUnit {
			previous = Point{Time: p.Time, Code: p.Code}
		}
		if previous.Time > newest.Time {
			newest = previous
		}
	}
	return newest
}

// AppendLoose appends a point or a mark in self-contained form: its time, its code and its value.
func AppendLoose(to []byte, t model.Type, p Point) []byte {
	if !t.IsScalar() || p.Code != 0 {
		return AppendContent(binary.AppendUvarint(to, uint64(p.Time)), t, p)
	}

	// Nearly all points are good numbers. They take 17 bytes or so, too many to append one by one.
	var point [2*binary.MaxVarintLen64 + 1]byte
	n := putUvarint(point[:], uint64(p.Time)) + 1 // the code is a zero byte
	n += putUvarint(point[n:], p.Bits)
	return append(to, point[:n]...)
}

// TimeSize returns how many bytes precede the content in what AppendLoose writes.
func TimeSize(time int64) int { return uvarintSize(uint64(time)) }

// AppendContent appends the code and the value of a point.
func AppendContent(to []byte, t model.Type, p Point) []byte {
	to = binary.AppendUvarint(to, uint64(p.Code))
	if t.IsScalar() && p.Code != MarkUnit {
		return binary.AppendUvarint(to, p.Bits)
	}
	return AppendText(to, p.Text)
}

// Loose reads what AppendLoose has written.
func (in *Input) Loose(t model.Type) Point {
	// Nearly all points are good numbers, which are read here without updating the input for each part.
	at, n := uvarint(in.Data)
	good := n > 0 && n < len(in.Data) && in.Data[n] == 0
	if good && t.IsScalar() {
		if bits, size := uvarint(in.Data[n+1:]); size > 0 {
			in.Data = in.Data[n+1+size:]
			return Point{Time: int64(at), Bits: bits}
		}
	}

	p := Point{Time: int64(in.Unsigned()), Code: uint16(in.Unsigned())}
	if t.IsScalar() && p.Code != MarkUnit {
		p.Bits = in.Unsigned()
	} else {
		p.Text = string(in.Bytes())
	}
	return p
}

// DecodeLoose decodes the output of AppendLoose, which must have no repeat or unit marks. It returns
// the points in order, and the time of the last MarkThrough.
func DecodeLoose(t model.Type, data []byte) (points []Point, through int64, err error) {
	points = make([]Point, 0, len(data)/16)
	in := &Input{Data: data}
	for len(in.Data) > 0 {
		if p := in.Loose(t); p.Code == MarkThrough {
			through = p.Time
		} else {
			points = append(points, p)
		}
	}
	return InOrder(points), through, in.End()
}

// DecodeEntry appends the parts of an old journal row to the buffers of their series. A part is named
// by a number, which is followed by the key the first time. keys has those of earlier rows.
func DecodeEntry(entry []byte, keys map[string]string, buffers map[string][]byte) error {
	in := &Input{Data: entry}
	for len(in.Data) > 0 {
		number, rest, named := strings.Cut(string(in.Bytes()), "/")
		if named {
			keys[number] = "/" + rest
		}
		key := keys[number]
		buffers[key] = append(buffers[key], in.Bytes()...)
	}
	return in.End()
}
