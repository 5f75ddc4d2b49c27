package receiver

import (
	"fmt"
	"slices"

	"banyan/server/internal/timeseries/receiver/wire"
)

// maxFormerStarts is how many earlier start times a series remembers, and so how many senders with
// equal attributes can be distinguished from restarts.
const maxFormerStarts = 32

// startJitter is how many milliseconds a start time can vary if it is calculated from an uptime.
const startJitter = 2000

// startTracker detects two senders with equal attributes that write to one series. A new start time
// means a restart, but a start time that reappears belongs to a process that is still running.
type startTracker struct {
	start  int64
	value  float64
	former []int64 // start times
	fell   bool    // the value fell at the last change of the start time
	at     int64   // the time of the last sample
	shared bool    // one export had two start times for the series, so they do not identify processes
}

// trackStart records the start time and the value of a sample.
func (s *series) trackStart(sent *wire.Series) {
	if !hasStartTime(sent) {
		return
	}

	start, value := sent.Naming.Start, sent.Samples[0].Value
	if c := s.starts; c == nil || !s.active {
		s.starts = &startTracker{}
	} else if start != c.start {
		c.former = append(c.former[max(0, len(c.former)+1-maxFormerStarts):], c.start)
		c.fell = value < c.value
		c.shared = c.shared || timeOf(sent) == c.at
	}
	s.starts.start, s.starts.value = start, value
	s.starts.at = timeOf(sent)
}

func hasStartTime(sent *wire.Series) bool {
	return sent.Naming.Metric() != nil && sent.Naming.Start != 0 && len(sent.Samples) > 0
}

// isDuplicateSender reports whether a sample comes from another process than the one that writes
// the series. Some senders calculate a start time that varies, so a counter must also have fallen.
// A gauge may fall at any time, so its start times must differ by more than startJitter instead.
func (s *series) isDuplicateSender(sent *wire.Series) bool {
	if !s.isInUse() || s.starts == nil || timeOf(sent) <= s.tail.Time {
		return false
	}
	c := s.starts
	returned := sent.Naming.Start != c.start && slices.Contains(c.former, sent.Naming.Start)
	if sent.Naming.Gauge {
		apart := max(sent.Naming.Start-c.start, c.start-sent.Naming.Start)
		return returned && apart > startJitter && !c.shared
	}
	return returned && (c.fell || sent.Samples[0].Value < c.value)
}

// rejectDuplicateSenders removes from a batch everything that a duplicate sender has sent.
func (x *index) rejectDuplicateSenders(batch *wire.Batch) {
	duplicates := map[*wire.Sender]bool{}
	for i := range batch.Series {
		if sent := &batch.Series[i]; hasStartTime(sent) && x.series[sent.Key].isDuplicateSender(sent) {
			duplicates[sent.Naming.Sender()] = true
		}
	}

	batch.Series = slices.DeleteFunc(batch.Series, func(sent wire.Series) bool {
		sender := sent.Naming.Sender()
		if duplicates[sender] {
			batch.Reject(len(sent.Samples), fmt.Sprintf("two processes of %.80q send the same resource attributes: give each its own service.instance.id", sender.Job))
		}
		return duplicates[sender]
	})
}
