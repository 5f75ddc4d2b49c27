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

// trail collects the audit rows of the commands that clients publish. Adding never waits for the disk.
// No command is left out: it has a row, or it counts in one at the end of the period.
type trail struct {
	mu      sync.Mutex // guards the rest
	began   time.Time  // the period
	rows    []store.Audit
	tallies map[trailSource]map[trailTopic]*tally
}

// trailSource is a credential. Its commands that can reach a lock have limits of their own, so that
// others do not crowd them out.
type trailSource struct {
	owner   string
	guarded bool
}

// trailTopic has no topic for all that are beyond trailTopics.
type trailTopic struct {
	topic   string
	refused bool
}

type tally struct {
	listed, counted int
	last            store.Audit
}

func (t *trail) add(source trailSource, at trailTopic, row store.Audit) {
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
func (t *trail) take(stopping bool) []store.Audit {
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
