package peering

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/tree/subscription"
)

// A region sends all values again to a consumer that has crashed. Its sites have restarted, in any order.
func TestManyRestartedSitesAreNumberedInOrder(t *testing.T) {
	const sites = 1000
	var stale []subscription.Stale
	for i := range uint64(sites) {
		stale = append(stale, subscription.Stale{Path: model.MustPath(fmt.Sprint("/s", i)), Before: 10 * (sites - i)})
	}

	m := NewMarks()
	for session := range 3 {
		m.restart()
		head := m.numberHead(20 * sites)
		limits, _, err := m.numberLimits(stale, 0, 0, 0)
		if err != nil {
			t.Fatalf("session %d: %v", session, err)
		}

		var last uint64
		for position := uint64(5); position <= 10*sites; position += 5 {
			number, err := m.numberThrough(position, position%10 == 0)
			if err != nil || number <= last || number >= head {
				t.Fatalf("session %d, position %d: %d after %d, %v", session, position, number, last, err)
			}
			if position%10 == 0 && number != limits[sites-position/10] {
				t.Fatalf("position %d does not reach its limit", position)
			}
			last = number
		}
	}
}

func TestASessionThatRanOutOfNumbersIsNotResumed(t *testing.T) {
	m := NewMarks()
	first, _ := m.numberThrough(1, false)
	_, err := m.numberThrough(1<<20, false)
	for position := uint64(2); err == nil; position++ {
		_, err = m.numberThrough(position, false)
	}
	if _, known := m.resume(first); known {
		t.Error("the next session would fail at the same place")
	}
}
