package segment

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/klauspost/compress/zstd"

	"banyan/server/internal/timeseries/history/archive/codec"
)

type content struct {
	Span
	data string
}

// write makes a file in which some series have a few blocks, and returns what each has.
func write(t *testing.T, s *Store, id ID, count int64) map[int64][]content {
	rng, all := rand.New(rand.NewPCG(uint64(id), 1)), map[int64][]content{}
	w, err := s.Create(id)
	if err != nil {
		t.Fatal(err)
	}
	for series := int64(10); series < 10+count; series++ {
		for n := range int64(rng.IntN(4)) {
			times := bytes.Repeat([]byte{byte(series / 8), byte(n)}, 20*int(series%2))
			rest := append(fmt.Append(nil, rng.Uint64()), make([]byte, rng.IntN(300))...)
			span := Span{First: 100*n + 1, Last: 100*n + 50 + series/8, Previous: n, Count: 7}
			w.Add(series, span, times, rest)
			all[series] = append(all[series], content{span, string(times) + string(rest)})
		}
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return all
}

func newReader(t *testing.T) *Reader {
	unpacker, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	r := &Reader{Store: &Store{Dir: t.TempDir(), Damaged: func(ID) {}}, Unpacker: unpacker}
	t.Cleanup(unpacker.Close)
	t.Cleanup(r.Store.Close)
	return r
}

func (r *Reader) contentOf(id ID, series int64) (all []content, err error) {
	blocks, err := r.Store.Lookup(nil, id, series)
	for i := 0; i < len(blocks) && err == nil; i++ {
		var data []byte
		data, err = r.Read(nil, &blocks[i])
		all = append(all, content{blocks[i].Span, string(data)})
	}
	return all, err
}

func TestACopyHasTheSameBlocks(t *testing.T) {
	const count = 1000
	r := newReader(t)
	want := write(t, r.Store, 1, count)

	w, err := r.Store.Create(2)
	for series := int64(0); series < 2*count && err == nil; series++ {
		var blocks []Block
		blocks, err = r.Store.Lookup(nil, 1, series)
		for i := 0; i < len(blocks) && err == nil; i++ {
			_, err = w.Copy(series, blocks[i])
		}
	}
	if err := errors.Join(err, w.Finish()); err != nil {
		t.Fatal(err)
	}

	for _, id := range []ID{1, 2} {
		for series := range int64(2 * count) {
			if got, err := r.contentOf(id, series); err != nil || fmt.Sprint(got) != fmt.Sprint(want[series]) {
				t.Fatalf("file %d has %v of series %d, want %v: %v", id, got, series, want[series], err)
			}
		}
	}
}

func TestNoFlippedBitIsServed(t *testing.T) {
	const count = 12
	r := newReader(t)
	want := write(t, r.Store, 1, count)
	whole, err := os.ReadFile(r.Store.Path(1))
	if err != nil {
		t.Fatal(err)
	}

	for at := len(magic); at < len(whole); at++ {
		flipped := bytes.Clone(whole)
		flipped[at] ^= 1 << (at % 8)
		r.Store.Close()
		r.shared = nil
		if err := os.WriteFile(r.Store.Path(1), flipped, 0o600); err != nil {
			t.Fatal(err)
		}

		noticed := false
		for series, blocks := range want {
			got, err := r.contentOf(1, series)
			if errors.Is(err, codec.ErrDamaged) {
				noticed = true
			} else if err != nil || fmt.Sprint(got) != fmt.Sprint(blocks) {
				t.Fatalf("byte %d: series %d has %v, %v", at, series, got, err)
			}
		}
		if !noticed || !errors.Is(r.Store.Verify(1), codec.ErrDamaged) {
			t.Fatalf("a flip in byte %d of %d was not noticed", at, len(whole))
		}
	}
}

func TestAnotherFileOfTheNameIsDamaged(t *testing.T) {
	r := newReader(t)
	write(t, r.Store, 1, 20)
	if err := os.Rename(r.Store.Path(1), r.Store.Path(2)); err != nil {
		t.Fatal(err)
	}
	for _, id := range []ID{1, 2} {
		if _, err := r.contentOf(id, 15); !errors.Is(err, codec.ErrDamaged) {
			t.Errorf("file %d: %v", id, err)
		}
	}
}

func FuzzParsePage(f *testing.F) {
	f.Add(append(appendHeaders(nil, []header{{Span{5, 9, 1, 2}, extent{3, 4}}}), 0, 3, 0, 1, 7))
	f.Add(appendDirectory(nil, []directoryEntry{{1, extent{17, 9}}}))
	f.Fuzz(func(t *testing.T, record []byte) {
		blocks, _ := parsePage(record, directoryEntry{first: 1}).appendBlocks(nil, 1, 1)
		pages, _ := parseDirectory(record)
		if id, ok := ParseName(string(record)); ok && id.Name() != string(record) {
			t.Fatalf("%q is the name of %d", record, id)
		}
		if len(blocks) > len(record) || len(pages) > len(record) {
			t.Fatalf("%d bytes made %d blocks and %d pages", len(record), len(blocks), len(pages))
		}
	})
}
