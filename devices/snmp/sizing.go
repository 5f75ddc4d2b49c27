package snmp

// Delays, in polls, before a device that refused a request size is offered a larger one.
const (
	minGrowthDelay = 3
	maxGrowthDelay = 192
)

// sizing adapts the size of requests to one device, in both directions. A refusal (tooBig, or no
// answer to a request that is answered once it is smaller) shrinks requests at once. Larger ones
// are tried again after a delay that doubles with each poll in which they are refused.
type sizing struct {
	maxOIDs, maxRepetitions int // the settings; maxRepetitions is 0 where GETBULK is ruled out

	values   int  // values asked for in one request
	bulk     bool // GETBULK is in use
	bulkSeen bool // the device has answered a GETBULK

	good              int  // values in the last poll without a refusal
	timedOut          bool // the last refusal was a timeout, which is costly, so grow the size gradually
	pollsSinceRefusal int  // polls since the last refusal
	delay             int  // polls to wait before increasing the request size
}

func newSizing(oids, repetitions int) sizing {
	return sizing{maxOIDs: oids, maxRepetitions: repetitions, values: oids * bulkValuesPerObject, bulk: repetitions > 0, pollsSinceRefusal: 1}
}

// oids is how many objects one request may name.
func (z *sizing) oids() int { return min(z.maxOIDs, z.values) }

// rows is the max-repetitions of a bulk request for width columns and fixed non-repeaters.
func (z *sizing) rows(width, fixed int) int {
	return min(z.maxRepetitions, max(1, (z.values-fixed)/width))
}

// nextPoll lets requests grow when that is due.
func (z *sizing) nextPoll() {
	if z.pollsSinceRefusal > 0 {
		z.good = z.values
	}
	z.pollsSinceRefusal++
	if z.pollsSinceRefusal < z.delay {
		return
	}
	full := z.maxOIDs * bulkValuesPerObject
	z.bulk = z.maxRepetitions > 0
	z.values = min(2*z.values, full)
	if !z.timedOut {
		z.values = full
	}
	if z.pollsSinceRefusal > 4*z.delay {
		z.delay = 0
	}
}

func (z *sizing) refused(timedOut bool) {
	if z.pollsSinceRefusal > 0 {
		z.delay = min(max(2*z.delay, minGrowthDelay), maxGrowthDelay)
	}
	z.pollsSinceRefusal, z.timedOut = 0, timedOut
}

// tooBig halves the request size after the device refused a request for n values. It returns false
// if no smaller request is possible.
func (z *sizing) tooBig(n int, bulk bool) bool {
	switch {
	case n > 1:
		z.values = n / 2
	case bulk:
		z.bulk = false
	default:
		return false
	}
	z.refused(false)
	return true
}

// unanswered shrinks requests after a request for n values timed out. Each attempt costs a timeout,
// so the steps are large, and GETBULK is given up early if the device has never answered one.
func (z *sizing) unanswered(n int, bulk bool) {
	smallEnough := n <= 4 || n <= 16 && !z.bulkSeen
	switch {
	case bulk && smallEnough:
		z.bulk = false
	case z.good < n:
		z.values = max(n/4, z.good, 1)
	default:
		z.values = max(n/4, 1)
	}
	z.refused(true)
}

// bulkRefused notes that the device rejected a GETBULK and answered the same request as GETNEXT.
func (z *sizing) bulkRefused() {
	if !z.bulkSeen {
		z.bulk = false
		z.refused(z.timedOut)
	}
}
