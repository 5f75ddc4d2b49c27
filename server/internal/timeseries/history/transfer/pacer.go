package transfer

import (
	"cmp"
	"time"
)

const (
	minPage = 512
	// samplesPerAddress is about how many samples take as many bytes as asking for one series.
	samplesPerAddress = 16
	// maxQueueDelay is how long a page may delay live values and alerts, which share its connection.
	maxQueueDelay = 100 * time.Millisecond
)

// pacer throttles history so that it does not delay the other traffic of a link. It allows one
// request at a time, sizes pages to take little longer than a round trip, and pauses for three
// quarters of the time.
type pacer struct {
	limit   int // of samples in a page
	fastest time.Duration
	next    time.Time // when the pause ends
}

// adapt adjusts the limit to the duration of a request, and returns the pause before the next one.
func (p *pacer) adapt(took time.Duration) time.Duration {
	p.fastest = min(cmp.Or(p.fastest, took), took)
	if delay := took - p.fastest; delay > maxQueueDelay {
		p.limit = max(minPage, p.limit/2)
	} else if delay < maxQueueDelay/2 {
		p.limit = min(maxSamples, p.limit+p.limit/4)
	}
	return min(3*took, 2*time.Second)
}
