package eventlog

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// hearsOfStarts stores empty pieces, one per epoch, from several nodes in turn.
func (l *eventLog) hearsOfStarts(t *testing.T, first, count, nodes int) {
	t.Helper()
	for ; count > 0; first, count = first+500, count-500 {
		r := &Recording{Arrived: arrival}
		for i := first; i < first+500; i++ {
			p := Piece{}
			p.EventSource = model.EventSource{Origin: model.NodeID{9, byte(i % nodes)}, Epoch: model.Epoch{Ordinal: uint64(i), Random: 1}}
			p.First, p.Last, p.Least = 1, 3, model.SeverityWarning
			r.Pieces = append(r.Pieces, p)
		}
		if _, err := l.Write([]*Recording{r}); err != nil {
			t.Fatal(err)
		}
	}
}

// TestManyStartsAreOfferedInParts checks that each offer is bounded however often the nodes below
// restarted, and that the offers together list everything once, also after a restart.
func TestManyStartsAreOfferedInParts(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	const starts = 2*MostOffered + MostOffered/2
	l.hearsOfStarts(t, 0, starts, 5)
	for range 2 {
		told, since := map[model.EventSource]bool{}, uint64(0)
		for answers := 1; ; answers++ {
			offers, at, err := l.Offers(t.Context(), model.SeverityWarning, since)
			if err != nil || len(offers) > MostOffered+10 || answers > 4 {
				t.Fatalf("answer %d has %d ranges: %v", answers, len(offers), err)
			}
			for i := range offers {
				if of := offers[i].EventSource; of.Origin[0] == 9 {
					if told[of] {
						t.Fatalf("%v is told twice", of)
					}
					told[of] = true
				}
			}
			if since = at; len(offers) < MostOffered {
				break
			}
		}
		if len(told) != starts {
			t.Errorf("%d of %d are told", len(told), starts)
		}
		l = l.reopen()
	}
}

// TestOldestStartsAreForgotten checks that a node that keeps reporting new epochs cannot exhaust
// memory, and that forgotten epochs are not copied again, even after a restart.
func TestOldestStartsAreForgotten(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	l.hearsOfStarts(t, 1, maxEpochs+500, 1)
	l.hearsOfStarts(t, 1, 500, 1) // what was on its way
	for range 2 {
		if known := len(l.covered); known != retainedEpochs || l.tracked[model.NodeID{9}].count != known {
			t.Errorf("%d starts are known, and counted are %v", known, l.tracked)
		}
		missing := func(ordinal uint64, lost bool) int {
			of := model.EventSource{Origin: model.NodeID{9}, Epoch: model.Epoch{Ordinal: ordinal, Random: 1}}
			return len(l.Missing([]model.CountedRange{{EventRange: model.EventRange{EventSource: of, First: 1, Last: 3, Lost: lost}}}, Wish{Least: model.SeverityWarning}, nil))
		}
		if missing(7, false)+missing(7, true) != 0 || missing(maxEpochs+400, false) != 0 || missing(2*maxEpochs, false) != 1 {
			t.Error("what is missing is not what is newer than all that is known")
		}
		l = l.reopen()
	}
}

// TestGapsOfAStartAreBounded checks that only a limited number of gaps is accepted from a node, and
// that its other events still arrive.
func TestGapsOfAStartAreBounded(t *testing.T) {
	l := openEvents(t, Config{})
	of := model.EventSource{Origin: model.NodeID{9}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	c := &coverage{}
	for i := range uint64(maxLost) {
		c.known[numbersLost] = append(c.known[numbersLost], span{2*i + 1, 2*i + 1})
	}
	l.covered[of] = c
	for _, lost := range []bool{true, false} {
		offer := model.CountedRange{EventRange: model.EventRange{EventSource: of, First: 3 * maxLost, Last: 3 * maxLost, Lost: lost}}
		if missing := l.Missing([]model.CountedRange{offer}, Wish{}, nil); (len(missing) == 0) != lost {
			t.Errorf("lost %v: missing are %v", lost, missing)
		}
	}
}
