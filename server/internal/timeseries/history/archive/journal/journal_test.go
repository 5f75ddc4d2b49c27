package journal

import (
	"reflect"
	"slices"
	"testing"
)

func TestPartsAddUp(t *testing.T) {
	a, b := Name{"context", "a", 2, 7}, Name{"context", "b", 3, 0}
	var first, second Row
	first.Add(&Part{Number: 2, Name: a, Data: []byte("x"), Repeats: 5})
	first.Add(&Part{Number: 1, Name: b, Data: []byte("y"), Through: 9})
	first.AddBeats(7, []int64{4, 5})
	second.Add(&Part{Number: 2, Data: []byte("z"), Repeats: 6, Placed: true})
	second.Add(&Part{Number: 1, Cleared: true})
	second.AddBeats(7, []int64{6})
	var r Replay
	for _, row := range [][]byte{first.Data, second.Data} {
		if err := r.Apply(row); err != nil {
			t.Fatal(err)
		}
	}
	want := []*Part{{Number: 1, Name: b}, {Number: 2, Name: a, Data: []byte("xz"), Repeats: 6, Placed: true}}
	if got := r.Series(); !reflect.DeepEqual(got, want) || !slices.Equal(r.Pulses[7], []int64{4, 5, 6}) {
		t.Errorf("got %+v and %+v, with the beats %v", got[0], got[1], r.Pulses)
	}
	if r.Apply(first.Data[:5]) == nil {
		t.Error("half a row was taken")
	}
}

func FuzzApply(f *testing.F) {
	var row Row
	row.Add(&Part{Number: 2, Name: Name{"context", "a", 2, 7}, Data: []byte("x"), Repeats: 5})
	row.AddBeats(7, []int64{4, 5})
	f.Add(row.Data)
	f.Fuzz(func(t *testing.T, data []byte) {
		var r Replay
		if _ = r.Apply(data); len(r.Series()) > len(data) {
			t.Fatalf("%d bytes made %d series", len(data), len(r.Series()))
		}
	})
}
