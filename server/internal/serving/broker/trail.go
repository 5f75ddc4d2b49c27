package broker

import (
	"fmt"
	"sync"
	"time"

	"banyan/store"
)

// Limits on the audit rows of one source in each period. Further commands are counted.
const (
	trailPeriod  = 10 * time.Minute
	rowsPerTopic = 5
	trailTopics  = 30
)

// auditTrail collects the audit rows of the commands that clients publish. Adding never waits for
// the disk. Each command either gets its own row, or is counted in a summary row at the end of the
// period.
type auditTrail struct {
	mu      sync.Mutex // guards the rest
	began   time.Time  // start of the current period
	rows    []store.Audit
	tallies map[trailSource]map[trailTopic]*tally
}

// trailSource is a credential. Its commands that can reach a lock have limits of their own, so that
// others do not crowd them out.
type trailSource struct {
	owner   string
	guarded bool
}

// trailTopic is the key of a tally. Topics beyond the limit trailTopics share the empty topic.
type trailTopic struct {
	topic   string
	refused bool
}

// tally counts the commands of one source and topic in the current period.
type tally struct {
	listed, counted int // commands with a row of their own, and without
	last            store.Audit
}

func (t *auditTrail) add(source trailSource, at trailTopic, row store.Audit) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tallies == nil {
		t.tallies = map[trailSource]map[trailTopic]*tally{}
		t.began = time.Now()
	}
	if t.tallies[source] == nil {
		t.tallies[source] = map[trailTopic]*tally{}
	}

	topics := t.tallies[source]
	if topics[at] == nil && len(topics) >= trailTopics {
		at.topic = ""
	}
	if topics[at] == nil {
		topics[at] = &tally{}
	}

	sum := topics[at]
	if sum.listed < rowsPerTopic {
		sum.listed++
		t.rows = append(t.rows, row)
		return
	}
	sum.counted++
	sum.last = row
}

// take returns the rows that are due. The counts are due when the period or the broker ends.
func (t *auditTrail) take(stopping bool) []store.Audit {
	t.mu.Lock()
	defer t.mu.Unlock()
	rows := t.rows
	t.rows = nil
	if !stopping && time.Since(t.began) < trailPeriod {
		return rows
	}

	for _, topics := range t.tallies {
		for _, sum := range topics {
			if sum.counted > 0 {
				sum.last.What = fmt.Sprintf("%d more were not recorded one by one; the last was %s", sum.counted, sum.last.What)
				rows = append(rows, sum.last)
			}
		}
	}
	t.tallies = nil
	return rows
}
