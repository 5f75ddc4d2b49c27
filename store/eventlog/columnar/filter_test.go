package columnar

import (
	"slices"
	"testing"
)

// Release 0.3.0 put the whole of "用户admin登录" into its filter, as one word.
func TestOldFiltersHideNoWord(t *testing.T) {
	rows := []Row{{Key: 1, Message: []byte("用户admin登录")}, {Key: 2, Message: []byte("größe")}, {Key: 3, Message: []byte("数据库")}}
	p := write(t, rows, 1)
	for block, row := range rows[:2] {
		var words wordSet
		words.put(hashWord(row.Message))
		id := partID(block, partFilter)
		p[id] = pack(id, words.finish(), nil)
	}
	f, err := Open(p.source)
	if err != nil {
		t.Fatal(err)
	}

	q := everything
	q.Words = []string{"admin"}
	for _, want := range [][]int{{0, 1}, {0}} {
		var read []int
		for block := range rows {
			counting := func(id int64) ([]byte, error) {
				if id == partID(block, partMessage) {
					read = append(read, block)
				}
				return p.source(id)
			}
			if scanned := f.ScanWith(&Scratch{}, counting, block, &q).Next(); scanned != (block == 0) {
				t.Errorf("block %d is scanned: %v", block, scanned)
			}
		}
		if !slices.Equal(read, want) {
			t.Errorf("the messages of the blocks %v were read, want %v", read, want)
		}
	}
}
