package transfer

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
)

func TestPushedNamesStayApartInARemoteStore(t *testing.T) {
	got := classicLabels(labels.FromStrings("__name__", "é", "ä", "1", "ö", "2"), true)
	if len(got) != 3 || got[0].Name != "U___e4_" || got[2].Value != "U___e9_" {
		t.Error(got)
	}
}
