package transfer

import (
	"cmp"
	"time"
)

const (
	minPage = 512
	// samplesPerAddress is about how many samples take as many bytes as asking for one series.
	samplesPerAddress = 16
	// queueing is how long a page may delay live values and alerts, which share its connection.
	queueing = 100 * time.Millisecond
)

// pacer keeps history behind the other traffic of a link: one request at a time, pages that take
// little longer than a round trip, and pauses that leave three quarters of the time to others.
type pacer struct {
	limit   int // of samples in a page
	fastest time.Duration
	next    time.Time // when the pause ends
}

// after adapts the limit to how long a request took, and returns the pause before the next.
func (p *pacer) after(took time.Duration) time.Duration {
	p.fastest = min(cmp.Or(p.fastest, took), took)
	if delay := took - p.fastest; delay > queueing {
		p.limit = max(minPage, p.limit/2)
	} else if delay < queueing/2 {
		p.limit = min(maxSamples, p.limit+p.limit/4)
	}
	return min(3*took, 2*time.Second)
}
