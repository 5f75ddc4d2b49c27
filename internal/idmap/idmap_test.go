package idmap

import (
	"maps"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

func TestItAgreesWithAPlainMap(t *testing.T) {
	var m Map[int]
	want, r := map[model.ContextID]int{}, seedtest.Rand(t)
	for i := range 2000 {
		epoch := model.Epoch{Ordinal: r.Uint64N(2), Random: r.Uint64N(2)}
		id := model.ContextID{Node: model.NodeID{31: byte(r.IntN(2))}, Epoch: epoch, Number: r.Uint64N(3)}
		if got := m.Get(id); got != want[id] {
			t.Fatalf("%s has %d, want %d", id, got, want[id])
		}

		if r.IntN(2) == 0 {
			m.Set(id, i)
			want[id] = i
		} else {
			m.Delete(id)
			delete(want, id)
		}
		if got := maps.Collect(m.All()); !maps.Equal(got, want) || m.Empty() != (len(want) == 0) {
			t.Fatalf("it has %v, want %v", got, want)
		}
	}

	for id := range m.All() {
		m.Delete(id)
	}
	if !m.Empty() {
		t.Errorf("%v is left", m.byOrigin)
	}
}
