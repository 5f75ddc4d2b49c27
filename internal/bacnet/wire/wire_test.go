package wire

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"
)

func unhex(text string) []byte {
	data, _ := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	return data
}

var encodings = []struct {
	element    Element
	hex, shown string
}{
	{Null(), "00", "null"},
	{Bool(true), "11", "true"},
	{Bool(true).In(2), "29 01", "[2]01"},
	{Unsigned(0), "21 00", "0"},
	{Unsigned(256).In(27), "fa 1b 0100", "[27]0100"},
	{Unsigned(1 << 32), "25 05 0100000000", "4294967296"},
	{Signed(-128), "31 80", "-128"},
	{Signed(128), "32 0080", "128"},
	{Real(72.3), "44 4290999a", "72.3"},
	{Real(4294967296), "44 4f800000", "4294967296"},
	{Double(72), "55 08 4052000000000000", "72"},
	{Text("é"), "73 00 c3a9", "é"},
	{Text(strings.Repeat("a", 253)), "75 fe 00fe 00" + strings.Repeat("61", 253), strings.Repeat("a", 253)},
	{Bits(4, FlagFault), "82 04 40", "0100"},
	{Enum(1), "91 01", "1"},
	{ID(BinaryInput.Instance(15)), "c4 00c0000f", "binary-input-15"},
	{Group(3, DateTime(time.Date(1991, 1, 24, 17, 35, 45, 17e7, time.UTC))...), "3e a4 5b011804 b4 11232d11 3f", "[3]{1991-01-24, 17:35:45}"},
}

func TestEncodings(t *testing.T) {
	for _, c := range encodings {
		if got := Encode(c.element, Element{}); !bytes.Equal(got, unhex(c.hex)) {
			t.Errorf("%s is encoded as %x, want %s", c.shown, got, c.hex)
		}
		if got, err := Decode(unhex(c.hex)); err != nil || got.String() != c.shown {
			t.Errorf("%s is decoded as %s, %v, want %s", c.hex, got, err, c.shown)
		}
	}
}

func TestLimitsOfTheDecoder(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("0e", depth) + strings.Repeat("0f", depth) }
	if _, err := Decode(unhex(nested(MaxDepth))); err != nil {
		t.Error(err)
	}
	for _, text := range []string{nested(MaxDepth + 1), "0e", "0f", "0e 1f", "44 0000", "65 ff ffffffff", "f9", "12", "26"} {
		if _, err := Decode(unhex(text)); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestWildcardsAreNoTimes(t *testing.T) {
	for text, valid := range map[string]bool{
		"a4 7e021cff b4 0c00ffff": true, "a4 ff021c01 b4 0c000000": false, "a4 7e021e01 b4 0c000000": false,
		"a4 7e0d0101 b4 0c000000": false, "a4 7e021c01 b4 0cff0000": false, "a4 7e021c01": false,
	} {
		list, _ := Decode(unhex(text))
		if _, ok := list.DateTime(); ok != valid {
			t.Errorf("%s is valid: %t", list, ok)
		}
	}
}

// FuzzDecode checks that what is accepted can be read in every way, and means the same when it is encoded again.
func FuzzDecode(f *testing.F) {
	for _, c := range encodings {
		f.Add(unhex(c.hex))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		list, err := Decode(data)
		if err != nil {
			return
		}
		list.DateTime()
		for _, e := range list {
			e.Bits()
			e.TimeOfDay()
			for tag := range byte(TagObject + 1) {
				_ = e.As(tag).String()
			}
			if id, ok := e.Object(); ok {
				if named, _ := ObjectNamed(id.String()); named != id {
					t.Errorf("%s is read as %s", id, named)
				}
			}
		}
		if again, err := Decode(Encode(list...)); err != nil || again.String() != list.String() || again.Refusal() != list.Refusal() {
			t.Errorf("%s became %s, %v", list, again, err)
		}
	})
}

func FuzzPacket(f *testing.F) {
	f.Add(unhex("810a0016 0124 0005 01 07 ff 0263 09 0c 0c00000001 1955"))
	f.Add(unhex("81040016 0a000905bac0 0108 0005 01 07 3c 09 00 04 0c 00"))
	f.Add(unhex("81000006 0030"))
	f.Fuzz(func(t *testing.T, data []byte) {
		frame, err := DecodeFrame(data)
		if err != nil {
			return
		}
		if again, err := DecodeFrame(frame.Encode()); err != nil || !reflect.DeepEqual(again, frame) {
			t.Errorf("%+v became %+v, %v", frame, again, err)
		}
		if a, err := DecodeAPDU(frame.Payload); err == nil {
			if again, err := DecodeAPDU(a.Encode()); err != nil || !reflect.DeepEqual(again, a) {
				t.Errorf("%+v became %+v, %v", a, again, err)
			}
		}
	})
}
