package ship

import (
	"errors"
	"reflect"
	"testing"

	"banyan/server/internal/timeseries/history/archive/runs"
)

func FuzzDecodeContent(f *testing.F) {
	seed, err := encodeContent(&content{Parts: []Part{{Key: "/a:b c float64", Points: []Point{{Time: 1}}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := decodeContent(data); err != nil && len(c.Parts)+len(c.Cursors) > 0 {
			t.Errorf("a damaged frame gave %+v", c)
		}
	})
}

func TestFrameThatWasNotStoredIsCutAgain(t *testing.T) {
	l := New(Config{Role: Leader, Now: func() int64 { return 5 }})
	l.run, l.runs = 1, runs.List{{ID: 1}}
	first, second := Part{Key: "a", Points: []Point{{Time: 1}}}, Part{Key: "b", Points: []Point{{Time: 2}}}
	l.Add(first)
	_, done := l.Cut()
	l.Add(second)
	done(errors.New("the disk is full"))
	if !reflect.DeepEqual(l.pending.Parts, []Part{first, second}) || l.runs[0].Have != 0 {
		t.Errorf("pending is %+v, the runs are %+v", l.pending, l.runs)
	}
}
