package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// parts is a file in memory.
type parts map[int64][]byte

func (p parts) source(id int64) ([]byte, error) {
	if part, there := p[id]; there {
		return bytes.Clone(part), nil
	}
	return nil, ErrDamaged
}

func write(t testing.TB, rows []Row, blockRows int) parts {
	t.Helper()
	p := parts{}
	w, err := NewWriter(func(id int64, part []byte) error { p[id] = part; return nil }, blockRows)
	for i := 0; i < len(rows) && err == nil; i++ {
		err = w.Add(&rows[i], append(bytes.Clone(rows[i].Message), ' '))
	}
	if err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return p
}

func scan(from Source, q Query, columns Columns) (rows []Row, damaged []int64, f *File, err error) {
	if f, err = Open(from); err != nil {
		return nil, nil, nil, err
	}
	scratches := []*Scratch{nil, {}}
	for _, block := range f.Blocks(&q) {
		c := f.ScanWith(scratches[block%2], from, block, &q)
		for c.Next() {
			if !c.Damaged && c.Load(columns) {
				r := c.Row
				r.Message, r.Header, r.Fields = append([]byte(nil), r.Message...), append([]byte(nil), r.Header...), append([]byte(nil), r.Fields...)
				rows = append(rows, r)
			} else if c.Damaged {
				damaged = append(damaged, c.Row.Key)
			}
		}
		if c.Err() != nil {
			return rows, damaged, f, c.Err()
		}
	}
	return rows, damaged, f, nil
}

var everything = Query{Before: math.MaxInt64, Severity: math.MinInt64}

func sample(random *rand.Rand, count int) (rows []Row) {
	key := int64(1) << 50
	for i := range count {
		key += 1 + random.Int64N(5000)
		r := Row{
			Key: key, Number: int64(i), Severity: 1 + random.Int64N(1+int64(i/50%6)), Late: random.Int64N(40) - 20, Context: 1, Source: random.Int64N(300), Name: 2,
			Time:    []int64{0, math.MinInt64, math.MaxInt64, key * 1000}[random.IntN(4)],
			Message: fmt.Appendf(nil, []string{"link %d down at %d", "größe %03d %x", "%d%d"}[random.IntN(3)], random.IntN(30), random.IntN(1000)),
		}
		for range random.IntN(3) * random.IntN(20) {
			r.Header, r.Fields = append(r.Header, byte(random.Uint32())), append(r.Fields, '0'+byte(random.IntN(12)))
		}
		rows = append(rows, r)
	}
	return rows
}

// TestScanEqualsFilter compares random queries with a filter over the rows that were written.
func TestScanEqualsFilter(t *testing.T) {
	needs.Time(t)
	random := rand.New(rand.NewPCG(1, 2))
	rows := sample(random, 1000)
	p := write(t, rows, 64)
	for i := range 300 {
		q, pick := everything, func() *Row { return &rows[random.IntN(len(rows))] }
		q.Newest = i%2 == 0
		if i%3 == 1 {
			q.After, q.Before = pick().Key-random.Int64N(2), pick().Key+random.Int64N(2)
		}
		if i%4 == 1 {
			q.Severity = random.Int64N(7)
		}
		if i%5 == 1 {
			q.Timed, q.From, q.To = true, pick().Committed(), pick().Committed()
		}
		word := ""
		if i%7 > 3 {
			word = strings.Fields(string(pick().Message))[0]
			q.Words = []string{word}
			q.Template = func(template string) bool { return strings.Contains(template, Template(word)) }
			q.Message = func(message string) bool { return slices.Contains(strings.Fields(message), word) }
		}
		var want []Row
		for _, r := range rows {
			if r.Key > q.After && r.Key < q.Before && r.Severity >= q.Severity && (!q.Timed || r.Committed() >= q.From && r.Committed() <= q.To) &&
				(word == "" || q.Message(string(r.Message))) {
				want = append(want, r)
			}
		}
		if q.Newest {
			slices.Reverse(want)
		}
		if got, damaged, _, err := scan(p.source, q, All); err != nil || damaged != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("query %d, %+v: %d rows instead of %d, damaged %v: %v", i, q, len(got), len(want), damaged, err)
		}
	}
}

// TestEveryFlippedBit: no bit of any part can change a row, or hide one without a report.
func TestEveryFlippedBit(t *testing.T) {
	rows := sample(rand.New(rand.NewPCG(3, 4)), 6)
	for i := range rows {
		rows[i].Message = append(rows[i].Message, " all"...)
	}
	p, q := write(t, rows, 3), everything
	q.Words = []string{"all"}
	for id, part := range p {
		spare := id == directoryID+1 || id%partsPerBlock == partIdentitySpare
		harmless := spare || id == directoryID || id%partsPerBlock == partIdentity || id%partsPerBlock == partFilter
		for bit := range 8 * len(part) {
			part[bit/8] ^= 1 << (bit % 8)
			got, damaged, f, err := scan(p.source, q, All)
			part[bit/8] ^= 1 << (bit % 8)
			want := slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return slices.Contains(damaged, r.Key) })
			if err != nil || !reflect.DeepEqual(got, want) || harmless != (len(damaged) == 0) || len(damaged) > 3 || f.Damaged() == spare {
				t.Fatalf("bit %d of part %d: %d rows, damaged %v: %v", bit, id, len(got), damaged, err)
			}
		}
	}
	first, second := partID(0, partTimes), partID(1, partTimes)
	p[first], p[second] = p[second], p[first]
	if got, damaged, _, err := scan(p.source, q, All); err != nil || len(got) > 0 || len(damaged) != len(rows) {
		t.Errorf("with two parts exchanged: %d rows, damaged %v: %v", len(got), damaged, err)
	}
	delete(p, partID(1, partIdentity))
	delete(p, partID(1, partIdentitySpare))
	if _, _, _, err := scan(p.source, q, All); !errors.Is(err, ErrDamaged) {
		t.Errorf("without keys: %v", err)
	}
}

// TestScanReadsOnlyWhatItNeeds checks that summaries, filters and templates save the reading of parts.
func TestScanReadsOnlyWhatItNeeds(t *testing.T) {
	rows := sample(rand.New(rand.NewPCG(5, 6)), 3000)
	rows[1234].Message, rows[2345].Severity = []byte("unique"), 9
	p := write(t, rows, 100)
	isUnique := func(text string) bool { return text == "unique" }
	for name, c := range map[string]struct {
		change func(*Query)
		part   int64
		most   int
	}{
		"word":     {func(q *Query) { q.Words, q.Template = []string{"unique"}, isUnique }, partMessage, 4},
		"template": {func(q *Query) { q.Template = isUnique }, partMessageDigits, 1},
		"severity": {func(q *Query) { q.Severity = 9 }, partIdentity, 1},
		"key":      {func(q *Query) { q.After, q.Before = rows[7].Key, rows[9].Key }, partIdentity, 1},
	} {
		q, fetched := everything, 0
		c.change(&q)
		got, _, _, err := scan(func(id int64) ([]byte, error) {
			if id >= partsPerBlock && id%partsPerBlock == c.part {
				fetched++
			}
			return p.source(id)
		}, q, All)
		if err != nil || len(got) != 1 || fetched > c.most {
			t.Errorf("%s: %d rows, from %d of 30 blocks: %v", name, len(got), fetched, err)
		}
	}
}

// TestSourceErrorIsNoDamage: a part that cannot be fetched just now ends the scan.
func TestSourceErrorIsNoDamage(t *testing.T) {
	p, busy := write(t, sample(rand.New(rand.NewPCG(7, 8)), 5), 0), errors.New("busy")
	got, damaged, f, err := scan(func(id int64) ([]byte, error) {
		if id == partID(0, partFieldsDigits) {
			return nil, busy
		}
		return p.source(id)
	}, everything, All)
	if !errors.Is(err, busy) || len(got)+len(damaged) > 0 || f.Damaged() {
		t.Errorf("%d rows, damaged %v: %v", len(got), damaged, err)
	}
}

func TestSkipEmpty(t *testing.T) {
	blocks := []int{9, 8, 7, 6, 5, 4, 3, 2, 1, 0}
	for first := -1; first < 10; first++ {
		if got, want := SkipEmpty(blocks, 8, func(block int) bool { return block > first }), min(9-first, 8); got != want {
			t.Errorf("rows from block %d on: %d blocks skipped, not %d", first, got, want)
		}
	}
}

// TestEncodersMakeTheSameFile: blocks that are put in any order, with filters made from templates,
// equal those of one writer that is given every word.
func TestEncodersMakeTheSameFile(t *testing.T) {
	rows, got := sample(rand.New(rand.NewPCG(1, 2)), 256), parts{}
	w, _ := NewWriter(func(id int64, part []byte) error { got[id] = part; return nil }, 64)
	for _, blocks := range [][]int{{1, 3}, {0, 2}} {
		e, err := NewEncoder(func(to, text []byte) []byte { return append(append(to, text...), ' ') })
		for _, block := range blocks {
			for i := range 64 {
				err = errors.Join(err, e.Add(&rows[64*block+i]))
			}
			if err := errors.Join(err, w.Put(e.Finish(block))); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil || !reflect.DeepEqual(got, write(t, rows, 64)) {
		t.Errorf("the files differ: %v", err)
	}
}

func TestDigitsAreFoundAtEveryPosition(t *testing.T) {
	for shift := range maskBytes {
		text := bytes.Repeat([]byte("x"), shift)
		for c := range 256 {
			text = append(text, byte(c), '7', byte(255-c))
		}
		template := bytes.Clone(text)
		digits := takeDigits(nil, template)
		if string(template) != Template(string(text)) {
			t.Fatalf("the template of %q is %q", text, template)
		}
		putDigits(template, digits, 0, 1)
		if !bytes.Equal(template, text) {
			t.Fatalf("%q came back as %q", text, template)
		}
	}
}

// FuzzRoundTrip: whatever is written comes back.
func FuzzRoundTrip(f *testing.F) {
	f.Add([]byte("a1 b22\na3 b44\n\n000\n\xff0"), int64(math.MinInt64), int64(1e9))
	f.Fuzz(func(t *testing.T, text []byte, a, b int64) {
		var rows []Row
		for i, line := range bytes.Split(text, []byte("\n")) {
			line, n := append([]byte(nil), line...), a+int64(i)*b
			rows = append(rows, Row{int64(i + 1), n, a, n, b, n, a, n, line, append([]byte(nil), line[len(line)/2:]...), line})
		}
		if got, _, _, err := scan(write(t, rows, 4).source, everything, All); err != nil || !reflect.DeepEqual(got, rows) {
			t.Fatalf("%v came back as %v: %v", rows, got, err)
		}
	})
}

// FuzzDecode gives one part any content and a matching checksum.
func FuzzDecode(f *testing.F) {
	p := write(f, sample(rand.New(rand.NewPCG(9, 10)), 5), 0)
	for id, part := range p {
		content, _ := unpack(id, part, nil)
		f.Add(id, content)
		f.Add(id, content[:len(content)/2])
	}
	f.Fuzz(func(t *testing.T, changed int64, content []byte) {
		q := everything
		q.Words, q.Template = []string{"link"}, func(string) bool { return true }
		_, _, _, err := scan(func(id int64) ([]byte, error) {
			if id == changed {
				return pack(id, content, nil), nil
			}
			return p.source(id)
		}, q, All)
		if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrVersion) {
			t.Fatal(err)
		}
	})
}
