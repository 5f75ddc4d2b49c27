package history

import (
	"fmt"
	"slices"
	"testing"

	"banyan/server/internal/timeseries/history/archive"
)

func TestCopyFillsOnlyWhatTheOwnerDoesNotKnow(t *testing.T) {
	own := []archive.Point{{Time: 10, Bits: 1}, {Time: 20, Code: archive.GapStopped}, {Time: 30, Bits: 1}, {Time: 40, Code: archive.GapDisabled}}
	var copied []archive.Point
	for at := int64(1); at < 50; at += 3 {
		copied = append(copied, archive.Point{Time: at, Bits: 2})
	}
	s := Series{Result: archive.Result{Points: splicePoints(own, copied, 5, 100, isUnknownGap)}}
	describe := func() (text string) {
		for _, p := range s.Points {
			text += fmt.Sprintf("%d:%d ", p.Time, p.Bits)
		}
		return text
	}
	if got := describe(); got != "4:2 7:2 10:1 20:0 22:2 25:2 28:2 30:1 40:0 " {
		t.Errorf("got %s", got)
	}
	// A page makes progress even when the limit is used up.
	s.trim(5, 0)
	if describe() != "4:2 7:2 " || s.Next != 10 {
		t.Errorf("trimmed to %s, next %d", describe(), s.Next)
	}
}

func TestCopyBridgesWhatANewLeaderLacks(t *testing.T) {
	copied := []archive.Point{{Time: 10}, {Time: 20}, {Time: 30}, {Time: 35, Code: archive.GapNotCopied}, {Time: 90}}
	for name, own := range map[string][]archive.Point{
		"the gap follows the last sample":  {{Time: 10}, {Time: 15, Code: archive.GapFailover}, {Time: 90}},
		"a lost sample precedes the gap":   {{Time: 10}, {Time: 21, Code: archive.GapFailover}, {Time: 90}},
		"another member has yet to answer": {{Time: 10}, {Time: 11, Code: archive.GapNotLeader}, {Time: 90}},
	} {
		if got := splicePoints(own, copied, 1, 100, isUnknownGap); !slices.Equal(got, copied) {
			t.Errorf("%s: got %v, want %v", name, got, copied)
		}
	}
}

func TestCopyFillsWhatTheOwnerHasLost(t *testing.T) {
	own := []archive.Point{{Time: 15, Code: archive.GapLost}, {Time: 90}}
	copied := []archive.Point{{Time: 10}, {Time: 20}, {Time: 30, Code: archive.GapNotCopied}}
	if got := splicePoints(own, copied, 1, 100, isUnknownGap); !slices.Equal(got, append(copied, own[1])) {
		t.Errorf("got %v", got)
	}
	if got := splicePoints(own, copied[1:], 1, 100, isUnknownGap); !slices.Equal(got, []archive.Point{own[0], copied[1], copied[2], own[1]}) {
		t.Errorf("with a copy that begins later: %v", got)
	}
}
