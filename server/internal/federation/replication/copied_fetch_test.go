package replication

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/store/eventlog"
)

// TestOneEventHoldsUpNoOther checks that an event that cannot be fetched is skipped until its retry.
func TestOneEventHoldsUpNoOther(t *testing.T) {
	of := func(source byte, first, last uint64) model.EventRange {
		return model.EventRange{EventSource: model.EventSource{Origin: model.NodeID{source}}, First: first, Last: last}
	}
	var p skipped
	for _, c := range []struct {
		err   error
		about bool
		over  model.EventRange
	}{
		{errOfferGone, true, of(1, 1, 50)}, {model.Errorf(model.KindCorrupt, "it cannot be read"), true, of(1, 100, 100)}, {model.Errorf(model.KindUnavailable, "the link is down"), false, of(1, 0, 0)},
	} {
		p, c.over.Lost = skipped{}, true
		if about := p.By([]model.EventRange{of(1, 1, 100)}, c.err); about != c.about || about && p.current()[0].EventRange != c.over {
			t.Errorf("%v: passed over are %v", c.err, p.current())
		}
	}
	p.By([]model.EventRange{of(1, 1, 100)}, errOfferGone)
	if !p.hasFailures(0) {
		t.Error("what did not come counts as here while it is passed over")
	}
	p.since = time.Now().Add(-2 * ownerPollInterval)
	if len(p.current()) != 0 {
		t.Error("it is never tried again")
	}
	if p.hasFailures(0) {
		t.Error("something is missing for ever")
	}
	p.Ranges = make([]eventlog.Piece, maxPieces)
	if p.By([]model.EventRange{of(1, 1, 100)}, errOfferGone) {
		t.Error("ever more is passed over, without a pause")
	}
	p = skipped{}
	came := []eventlog.Piece{{CountedRange: model.CountedRange{EventRange: of(2, 3, 4)}}}
	if empty := unanswered([]model.EventRange{of(1, 1, 9), of(2, 1, 9), of(3, 1, 9)}, came); !slices.Equal(empty, []model.EventRange{of(1, 1, 9)}) {
		t.Errorf("unanswered is %v", empty)
	}
}

// TestDamageHoldsUpNothingOlder checks that all readable events are copied, however long it takes to
// skip the unreadable ones.
func TestDamageHoldsUpNothingOlder(t *testing.T) {
	const all, first, last, alone = 6000, 2000, 3999, 5000 // a file is damaged, and one event
	damaged := func(number uint64) bool { return first <= number && number <= last || number == alone }
	synctest.Test(t, func(t *testing.T) {
		var p skipped
		var here [all + 1]bool
		left := all - (last - first + 1) - 1
		for asked := 0; left > 0; asked++ {
			if asked > 200 {
				t.Fatalf("%d events have not come after %d questions", left, asked)
			}
			wanted := newestMissing(here[:], p.current())
			if wanted.Last == 0 {
				time.Sleep(longCopyPause)
				p.Ranges = nil
				continue
			}
			time.Sleep(ownerPollInterval / 3)
			from := wanted.Last + 1 // the provider tells the end that can be read
			for from > wanted.First && !damaged(from-1) {
				from--
			}
			if from > wanted.Last && !p.By([]model.EventRange{wanted}, model.Errorf(model.KindCorrupt, "it cannot be read")) {
				t.Fatal("it is not passed over")
			}
			for ; from <= wanted.Last; from++ {
				here[from] = true
				left--
			}
		}
	})
}

// newestMissing is the last range of numbers that are neither here nor passed over.
func newestMissing(here []bool, over []eventlog.Piece) (m model.EventRange) {
	here = slices.Clone(here)
	for _, p := range over {
		for number := p.First; number <= p.Last; number++ {
			here[number] = true
		}
	}
	for m.Last = uint64(len(here) - 1); m.Last > 0 && here[m.Last]; {
		m.Last--
	}
	for m.First = m.Last; m.First > 1 && !here[m.First-1]; {
		m.First--
	}
	return m
}
