package query

import (
	"strings"
	"testing"

	"banyan/devices"
)

func TestPostponedSeriesDoNotBlameALimit(t *testing.T) {
	s, limited := &source{}, devices.NewLeftOut([]string{"a"}, map[string]string{"job": "web"})
	s.notePeriod(&selector{}, origin{}, limited.Postpone(), gap{ReasonSourceLimit, 1, 9})
	s.notePeriod(&selector{}, origin{}, limited, gap{ReasonSourceLimit, 2, 9})

	got := s.shortfall.warnings()
	if len(got) != 2 || strings.Contains(got[0], "max_series") || !strings.Contains(got[1], "max_series") {
		t.Errorf("got %q", got)
	}
}
