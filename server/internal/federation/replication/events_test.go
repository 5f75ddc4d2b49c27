package replication

import "testing"

// TestMoreIsLost checks that losses from before a node first heard of a consumer are not reported,
// nor are those already reported. Losses in between are reported together.
func TestMoreIsLost(t *testing.T) {
	var there consumerLoss
	for i, step := range []struct{ lost, more uint64 }{{7, 0}, {7, 0}, {19, 12}, {19, 0}, {20, 0}, {25, 0}} {
		if more := there.increase(step.lost); more != step.more {
			t.Errorf("step %d: %d more, not %d", i, more, step.more)
		}
	}
	there.recordedAt = there.recordedAt.Add(-lossReportInterval)
	if more := there.increase(25); more != 6 {
		t.Errorf("after a while %d more", more)
	}
	if there.increase(3) != 0 || there.increase(25) != 0 {
		t.Errorf("a consumer that has just begun, and does not know all nodes yet: %+v", there)
	}
}
