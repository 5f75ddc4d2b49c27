package codec

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"

	"banyan/model"
)

func TestLooseNumbersAreStandardVarints(t *testing.T) {
	var values []uint64
	for shift := range 65 {
		values = append(values, 1<<shift, math.MaxUint64>>shift, 0x9e3779b97f4a7c15>>shift)
	}

	for _, at := range values {
		for _, bits := range values {
			stamp := binary.AppendUvarint(nil, at)
			want := binary.AppendUvarint(append(stamp, 0), bits)
			got := AppendLoose(nil, model.TypeFloat64, Point{Time: int64(at), Bits: bits})
			if !bytes.Equal(got, want) || TimeSize(int64(at)) != len(stamp) {
				t.Fatalf("%x at %x is %x with a time of %d bytes, not %x", bits, at, got, TimeSize(int64(at)), want)
			}
		}
	}
}

func TestVarintsAreReadAsByTheStandardLibrary(t *testing.T) {
	inputs := [][]byte{bytes.Repeat([]byte{0xff}, 12), {0x80}, nil}
	for shift := range 65 {
		for _, v := range []uint64{1 << shift, math.MaxUint64 >> shift, 0x9e3779b97f4a7c15 >> shift} {
			inputs = append(inputs, binary.AppendUvarint(nil, v), append(binary.AppendUvarint(nil, v), "\xff\x01 and what follows"...))
		}
	}

	for _, data := range inputs {
		want, size := binary.Uvarint(data)
		if got, n := uvarint(data); got != want || n != size {
			t.Errorf("%x is %x in %d bytes, not %x in %d", data, got, n, want, size)
		}
	}
}
