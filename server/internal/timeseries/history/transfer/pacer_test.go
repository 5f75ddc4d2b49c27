package transfer

import (
	"testing"
	"time"
)

func TestBackfillLeavesRoomOnASlowLink(t *testing.T) {
	for _, samplesASecond := range []int{10_000, 50_000, 5_000_000} {
		const roundTrip = 600 * time.Millisecond
		p := &pacer{limit: minPage}
		for range 100 {
			sending := time.Duration(p.limit) * time.Second / time.Duration(samplesASecond)
			if pause := p.adapt(roundTrip + sending); sending > 2*maxQueueDelay || pause < 3*sending {
				t.Fatalf("at %d samples a second, a page took the link for %s, with a pause of %s", samplesASecond, sending, pause)
			}
		}
		if p.limit < min(maxSamples, samplesASecond/20) {
			t.Errorf("at %d samples a second, pages stay at %d", samplesASecond, p.limit)
		}
	}
}
