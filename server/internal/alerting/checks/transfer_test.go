package checks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/store"
)

func TestOnlyUsedPartsOfAHugeDeviceTravel(t *testing.T) {
	var all Memos
	for i := range 20_000 {
		all = append(all, RowMemo{model.MustPath(fmt.Sprint("/sensors/s", i)), "temperature reading", Memo{Expected: true, InUse: i == 7}})
	}
	value, err := all.Value()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := ParseMemos(value.Bytes()); err != nil || !slices.Equal(got, all[7:8]) {
		t.Errorf("got %d memos, %v", len(got), err)
	}
}

// FuzzMemos: one record that the store refuses would keep all others from being stored.
func FuzzMemos(f *testing.F) {
	f.Add([]byte(`[{"row":"/interfaces/a","check":"port-down oper_status","in_use":true}]`))
	f.Add([]byte(`[{"row":"/a","check":"` + strings.Repeat("x", store.MaxRecordKeyBytes) + `"}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		memos, _ := ParseMemos(data)
		for _, m := range memos {
			p := Part{Row: m.Row, Check: m.Check}
			if stored, _ := partOf(p.key()); stored.Check != p.Check || len(p.key()) > store.MaxRecordKeyBytes {
				t.Errorf("%+v cannot be stored", m)
			}
		}
	})
}
