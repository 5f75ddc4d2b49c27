package topologies

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestHeavyOverrideIsJudgedOnlyByTheRowsThatItDecides(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, _ *rack) {
		for _, slot := range []string{"a", "b"} {
			n.mustCallChecks("hq", "set", "path=/devices/r1/slots/"+slot, "check=heat", "warning=40", "critical=45")
		}
		n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "warning=65")
		n.expectChecks("hq", "heat", "a ok 40 45 override", "b ok 40 45 override")

		// A settings file can put the thresholds in the wrong order, and the list says so.
		n.mustCallChecks("hq", "unset", "path=/devices/r1/slots/a", "check=heat")
		n.create("berlin", "/checks/stop", "check-override", "check=heat", "target=/devices/r1/slots/a", "critical=45")
		answer, err := n.callChecks("hq", "list")
		n.must(err)
		if got := strings.Count(answer.String(), "the warning threshold has no effect"); got != 1 {
			n.Errorf("%d rows say that their warning has no effect, want 1", got)
		}
	})
}
