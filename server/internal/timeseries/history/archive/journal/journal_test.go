package journal

import (
	"reflect"
	"slices"
	"testing"
)

func replayRows(t *testing.T, rows ...*Row) *Replay {
	var r Replay
	for _, row := range rows {
		if err := r.Apply(row.Format, slices.Concat(row.Sections()...)); err != nil {
			t.Fatal(err)
		}
	}
	return &r
}

func TestPartsAddUp(t *testing.T) {
	for _, format := range []Format{Interleaved, Columnar} {
		a, b := Name{"context", "a", 2, 7}, Name{"context", "b", 3, 0}
		first, second := &Row{Format: format}, &Row{Format: format}
		first.Add(&Part{Number: 2, Name: a, Data: []byte("wx"), Repeats: 5, Floats: true})
		first.Add(&Part{Number: 1, Name: b, Data: []byte("y"), Through: 9})
		first.AddBeats(7, []int64{4, 5})
		second.Add(&Part{Number: 2, Data: []byte("z"), Repeats: 6, Placed: true})
		second.Add(&Part{Number: 1, Cleared: true})
		second.AddBeats(9, []int64{8})
		second.AddBeats(7, []int64{6})

		r := replayRows(t, first, second)
		want := []*Part{{Number: 1, Name: b}, {Number: 2, Name: a, Data: []byte("wxz"), Repeats: 6, Placed: true}}
		if got := r.Series(); !reflect.DeepEqual(got, want) || !slices.Equal(r.Pulses[7], []int64{4, 5, 6}) {
			t.Errorf("format %d: got %+v and %+v, with the beats %v", format, got[0], got[1], r.Pulses)
		}
		if r.Apply(format, first.Sections()[0][:13]) == nil {
			t.Errorf("format %d: half a row was taken", format)
		}
	}
}

// Earlier releases read these bytes during the trial of an upgrade.
func TestInterleavedRowsKeepTheirBytes(t *testing.T) {
	row := Row{Format: Interleaved}
	row.Add(&Part{Number: 2, Name: Name{"c", "a", 3, 7}, Data: []byte("xy"), Repeats: 5, Through: 6, Floats: true})
	row.AddBeats(7, []int64{4, 5})
	const want = "\x3e\x04\x01c\x01a\x03\x07\x02xy\x0a\x0c" + "\x01\x07\x02\x08\x02"
	if got := string(slices.Concat(row.Sections()...)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACutLeavesWhatCameLater(t *testing.T) {
	first, second := &Row{Format: Columnar}, &Row{Format: Columnar}
	first.Add(&Part{Number: 1, Data: []byte("storednew"), Repeats: 5, Through: 9, Placed: true})
	first.Add(&Part{Number: 2, Data: []byte("sto"), Repeats: 5, Through: 9})
	second.Cut(1, len("stored"))
	second.Cut(2, len("stored"))

	want := []*Part{{Number: 1, Data: []byte("new"), Repeats: 5, Through: 9, Placed: true}, {Number: 2, Through: 9}}
	if got := replayRows(t, first, second).Series(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %+v", got[0], got[1])
	}
}

func FuzzApply(f *testing.F) {
	for _, format := range []Format{Interleaved, Columnar} {
		row := Row{Format: format}
		row.Add(&Part{Number: 2, Name: Name{"context", "a", 2, 7}, Data: []byte("x"), Repeats: 5})
		row.AddBeats(7, []int64{4, 5})
		f.Add(row.Sections()[0])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range []Format{Interleaved, Columnar} {
			var r Replay
			_ = r.Apply(format, data)
			if n := len(r.Series()); n > len(data) {
				t.Fatalf("%d bytes made %d series", len(data), n)
			}
		}
	})
}
