package uptake

import (
	"testing"

	"banyan/peering"
)

func TestPeerIsReadyOnlyWithEveryAddress(t *testing.T) {
	both, one := []string{"a:1", "b:1"}, []string{"a:1"}
	type uptake = peering.Uptake
	for _, c := range []struct {
		facts peerFacts
		check bool
		state string
		ready bool
	}{
		{peerFacts{dialled: true}, true, "not-needed", true},
		{peerFacts{Uptake: uptake{Known: both}}, false, "learned", true},
		{peerFacts{Uptake: uptake{Known: both}}, true, "unchecked", false},
		{peerFacts{Uptake: uptake{Known: both, Checked: true, Reached: both}}, true, "reachable", true},
		{peerFacts{Uptake: uptake{Known: both, Checked: true, Reached: one}}, true, "unreachable", false},
		{peerFacts{Uptake: uptake{Reports: true, Follows: true, Known: one}, linkState: peering.StateUp}, false, "pending", false},
		{peerFacts{Uptake: uptake{Reports: true, Follows: true, Known: one}, linkState: peering.StateStale}, false, "offline", false},
		{peerFacts{Uptake: uptake{Reports: true}}, false, "opted-out", false},
	} {
		c.facts.joined = true
		if got := c.facts.assess(both, c.check); got.state != c.state || got.ready != c.ready {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
