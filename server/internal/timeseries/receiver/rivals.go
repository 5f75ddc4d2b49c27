package receiver

import (
	"fmt"
	"slices"

	"banyan/server/internal/timeseries/receiver/wire"
)

// maxFormerStarts is the number of senders with equal attributes that are told from restarts.
const maxFormerStarts = 32

// startJitter is the milliseconds by which a start time can vary that is calculated from an uptime.
const startJitter = 2000

// counter finds out that two senders with equal attributes write one series. A new start
// time is a restart, but one that comes back is of a process that still runs.
type counter struct {
	start  int64
	value  float64
	former []int64 // start times
	fell   bool    // at the last change of the start time
	at     int64   // the time of the last sample
	shared bool    // one export has had it with two start times, so they are not those of processes
}

// count records a sample.
func (s *series) count(sent *wire.Series) {
	if !isCounted(sent) {
		return
	}

	start, value := sent.Naming.Start, sent.Samples[0].Value
	if c := s.counter; c == nil || !s.active {
		s.counter = &counter{}
	} else if start != c.start {
		c.former = append(c.former[max(0, len(c.former)+1-maxFormerStarts):], c.start)
		c.fell = value < c.value
		c.shared = c.shared || timeOf(sent) == c.at
	}
	s.counter.start, s.counter.value = start, value
	s.counter.at = timeOf(sent)
}

func isCounted(sent *wire.Series) bool {
	return sent.Naming.Metric() != nil && sent.Naming.Start != 0 && len(sent.Samples) > 0
}

// hasRival reports whether a sample is from another process than the one that writes a series. Some
// senders calculate a start time that varies, so a counter must have fallen too. The value of a gauge
// tells nothing, so its start times must be further apart.
func (s *series) hasRival(sent *wire.Series) bool {
	if !s.isInUse() || s.counter == nil || timeOf(sent) <= s.tail.Time {
		return false
	}
	c := s.counter
	returned := sent.Naming.Start != c.start && slices.Contains(c.former, sent.Naming.Start)
	if sent.Naming.Gauge {
		apart := max(sent.Naming.Start-c.start, c.start-sent.Naming.Start)
		return returned && apart > startJitter && !c.shared
	}
	return returned && (c.fell || sent.Samples[0].Value < c.value)
}

// rejectRivals takes out of a batch all that such a process has sent.
func (x *index) rejectRivals(batch *wire.Batch) {
	rivals := map[*wire.Sender]bool{}
	for i := range batch.Series {
		if sent := &batch.Series[i]; isCounted(sent) && x.series[sent.Key].hasRival(sent) {
			rivals[sent.Naming.Sender()] = true
		}
	}

	batch.Series = slices.DeleteFunc(batch.Series, func(sent wire.Series) bool {
		sender := sent.Naming.Sender()
		if rivals[sender] {
			batch.Reject(len(sent.Samples), fmt.Sprintf("two processes of %.80q send the same resource attributes: give each its own service.instance.id", sender.Job))
		}
		return rivals[sender]
	})
}
