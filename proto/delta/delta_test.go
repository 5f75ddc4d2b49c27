package delta

import (
	"bytes"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto"
)

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func add(s *proto.Samples, key uint32, v model.Value, quality uint16, source, owner model.Time) {
	if !v.Type().IsScalar() {
		s.Boxed = append(s.Boxed, proto.Boxed{Index: len(s.Keys), Value: v})
	}
	s.Keys, s.Bits, s.Quality = append(s.Keys, key), append(s.Bits, v.Bits()), append(s.Quality, quality)
	s.Source, s.Owner = append(s.Source, source), append(s.Owner, owner)
}

func someValue(r *rand.Rand) model.Value {
	table := &model.Table{Columns: []model.Column{{Name: "n", Type: model.TypeInt64}}, Rows: [][]model.Value{{model.Int64(r.Int64N(2))}}}
	return oneOf(r, model.Value{}, model.Int64(r.Int64N(70)-35), model.Int64(int64(r.Uint64())>>r.IntN(64)<<r.IntN(64)), model.Int64(math.MinInt64),
		model.Float64(r.NormFloat64()), model.Float64(math.NaN()), model.String(""), model.Bytes(nil), model.RefOutside(),
		model.String(strings.Repeat("x", r.IntN(300))), model.TableValue(table), model.TableValue(nil))
}

// expectRoundTrip compares the plain encodings, which hold all that a batch means.
func expectRoundTrip(t *testing.T, d *Decoder, encoded []byte, sent *proto.Samples) {
	t.Helper()
	var got proto.Samples
	if err := d.Decode(&got, encoded); err != nil || !bytes.Equal(got.Append(nil), sent.Append(nil)) {
		t.Fatalf("%v\nsent %v\ngot  %v", err, sent, got)
	}
}

func TestEveryBatchArrivesAsItWas(t *testing.T) {
	r := seedtest.Rand(t)
	e, d, values := Encoder{}, Decoder{Limit: 1 << 20}, map[uint32]model.Value{}
	for range 600 {
		var encoded []byte
		if r.IntN(30) == 0 {
			encoded = e.AppendReset(nil, oneOf[int64](r, 0, pageCost, pageCost+500, 3*pageCost+9000, 1<<20))
		}
		var s proto.Samples
		var key uint32
		var quality uint16
		var source, owner model.Time
		calm := oneOf(r, 2, 20, 1000)
		for range r.IntN(300) {
			key++
			if r.IntN(calm) == 0 {
				key = oneOf(r, key, key-1, r.Uint32N(900), math.MaxUint32)
				quality = oneOf[uint16](r, 0, 0, 0x103, math.MaxUint16)
				source = oneOf(r, source+5, 7e9, 0, model.Time(r.Uint64()))
				owner = oneOf(r, owner, source, math.MinInt64)
			}
			if r.IntN(calm) == 0 {
				values[key] = someValue(r)
			}
			add(&s, key, values[key], quality, source, owner)
		}

		expectRoundTrip(t, &d, e.Append(encoded, &s), &s)
		if e.free != d.free || d.free < 0 {
			t.Fatalf("the ends have %d and %d bytes free", e.free, d.free)
		}
	}
}

// Other versions read and write these bytes, and must reckon the same memory.
func TestFormat(t *testing.T) {
	var first, second proto.Samples
	add(&first, 1, model.Int64(1000), 0, 5, 6)
	add(&first, 2, model.String("up"), 0, 5, 6)
	add(&first, 3, model.Float64(2), 0, 5, 6)
	add(&first, 4, model.TableValue(nil), 0, 5, 6)
	add(&second, 1, model.Int64(1003), 0, 7, 8)
	add(&second, 2, model.String("up"), 1, 0, 8)
	add(&second, 3, model.Float64(2), 0, 0, 8)

	var e Encoder
	got := hex.EncodeToString(e.Append(e.Append(e.AppendReset(nil, 4096), &first), &second))
	want := "008020 0102 040c 020a 81d007 060422027570 c0 b880 06024a00 c0   0107 0404 0204 46 0301 0501 c0 0301 c0"
	if got != strings.ReplaceAll(want, " ", "") || e.free != 444 {
		t.Errorf("%s, with %d bytes free", got, e.free)
	}
}

func TestIdlePortTakesAFewBytes(t *testing.T) {
	var e Encoder
	encoded := e.AppendReset(nil, pageCost)
	for poll := range model.Time(4) { // the first ones show which columns are static
		var s proto.Samples
		for key := range uint32(49) {
			read := poll * 10e9
			if key%5 == 0 { // a static column
				read = 0
			}
			add(&s, key, model.Float64(float64(key)/7), 0, 1e18+read, 1e18+poll*10e9)
		}
		encoded = e.Append(encoded[:0], &s)
	}
	if len(encoded) > 16 {
		t.Errorf("it takes %x", encoded)
	}
}

func TestRefusals(t *testing.T) {
	var long proto.Samples
	for range 300 {
		add(&long, 1, model.String(strings.Repeat("x", 1000)), 0, 0, 0)
	}
	var e Encoder
	for encoded, want := range map[string]string{
		string(e.Append(e.AppendReset(nil, 9000), &long)): "bytes of values",
		string(e.AppendReset(nil, 9001)):                  "that were offered",
		strings.Repeat("\xff", 129):                       "more than 8192 samples",

		"\xc0\x07\x00": "cannot be decoded", "\xc0\x00\x00": "cannot be decoded",
		"\x81\x01": "cannot be decoded", "\x01\x80": "cannot be decoded", "\x06\x09x": "cannot be decoded",
	} {
		var s proto.Samples
		if err := (&Decoder{Limit: 9000}).Decode(&s, []byte(encoded)); err == nil || !strings.Contains(err.Error(), want) || len(s.Keys) > 0 {
			t.Errorf("%.20q gives %d samples and %v, want %s", encoded, len(s.Keys), err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\x00\x80\x20\x01\x02\x04\x0c\x03\x0a\x81\xd0\x07\x06\x04\x22\x02up\xc0\x01\x03\x05\x01\xc1"))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		d := Decoder{Limit: 3 * pageCost}
		var s proto.Samples
		_ = d.Decode(&s, encoded)
		if len(d.pages) > 3 || d.free < 0 || len(s.Keys) > proto.MaxSamples {
			t.Fatalf("%d pages, %d bytes free, %d samples", len(d.pages), d.free, len(s.Keys))
		}
	})
}

// Keys that never have a box take a shorter way at both ends.
func TestPollsOfNumbersArriveAsTheyWere(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	e, d := &Encoder{}, &Decoder{Limit: 2 * pageCost} // the third page does not fit
	encoded := e.AppendReset(nil, d.Limit)
	for poll := range model.Time(50) {
		var s proto.Samples
		for key := uint32(0); key < 3*pageKeys; key += oneOf[uint32](r, 1, 1, 1, 2) {
			add(&s, key, model.Int64(oneOf(r, 0, 0, 1, r.Int64())), oneOf[uint16](r, 0, 0, 0, 1), oneOf(r, poll, poll, poll, 0), poll)
		}
		expectRoundTrip(t, d, e.Append(encoded, &s), &s)
		encoded = nil
		if e.MostlyUnused() {
			t.Fatal("polled keys count as unused")
		}
	}
}

func BenchmarkPollOf1000Counters(b *testing.B) {
	var sent, got proto.Samples
	for key := range uint32(1000) {
		add(&sent, key, model.Int64(0), 0, 1, 2)
	}
	e, d := &Encoder{}, &Decoder{Limit: 1 << 20}
	for encoded := e.AppendReset(nil, d.Limit); b.Loop(); encoded = encoded[:0] {
		for i := range sent.Bits {
			sent.Bits[i] += uint64(i)
		}
		encoded = e.Append(encoded, &sent)
		if err := d.Decode(&got, encoded); err != nil {
			b.Fatal(err)
		}
	}
}
