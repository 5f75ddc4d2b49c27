package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// oracle is the test's own record, outside the nodes, of confirmed writes, actions and violated
// guarantees. The nodes' state is checked against it.
type oracle struct {
	world *world

	mu              sync.Mutex // guards the fields below
	occurrences     map[string]int
	violations      []string
	violationCounts map[string]int // violations by guarantee
	written         []*writeLog    // by owner
	calls           []*trackedCall
	callOutcomes    map[string]int
}

// writeLog records the outcomes of writes to one setting of one node. The values are increasing
// numbers.
type writeLog struct {
	mu        sync.Mutex // guards the fields below
	tried     int64
	confirmed []confirmation
	unknown   map[int64]bool
}

type confirmation struct {
	value int64
	at    time.Time
}

// trackedCall is one call of a function that must not run twice.
type trackedCall struct {
	word    string
	id      string // for a queued call
	from    *member
	owner   *member
	started time.Time
	until   time.Time // for a queued call
	answer  verdict
	err     error
}

// verdict is the outcome that the caller was given.
type verdict int

const (
	unknown verdict = iota // The request may or may not have run.
	done
	refused
	queued
)

func (b *oracle) init(w *world) {
	b.world = w
	b.occurrences = map[string]int{}
	b.violationCounts = map[string]int{}
	b.callOutcomes = map[string]int{}
	for range w.plan.names {
		b.written = append(b.written, &writeLog{unknown: map[int64]bool{}})
	}
}

// print writes a line of progress.
func (b *oracle) print(line string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	fmt.Fprintln(b.world.cfg.out, line)
}

// count counts an occurrence.
func (b *oracle) count(what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.occurrences[what]++
}

// maxReported is the maximum number of violations that are reported in detail; further ones are only
// counted.
const maxReported = 50

// fail records a violation. Only the first few of each guarantee are reported in detail.
func (b *oracle) fail(guarantee, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	b.mu.Lock()
	first, known := false, b.violationCounts[guarantee] > 0
	b.violationCounts[guarantee]++
	if len(b.violations) < maxReported && (!known || b.violationCounts[guarantee] <= 5) {
		first = true
		b.violations = append(b.violations, fmt.Sprintf("%s (after %s): %s", guarantee, time.Since(b.world.began).Round(time.Second), text))
	}
	b.mu.Unlock()
	b.world.log("WRONG: %s: %s", guarantee, text)
	if first {
		b.world.progressf("WRONG: %s: %s", guarantee, text)
	}
}

func (b *oracle) failed() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	total := 0
	for _, n := range b.violationCounts {
		total += n
	}
	return total
}

// counts returns the occurrence counts, on one line.
func (b *oracle) counts() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(b.occurrences)) {
		parts = append(parts, fmt.Sprintf("%s %d", what, b.occurrences[what]))
	}
	return strings.Join(parts, ", ")
}

// next returns the next number to write.
func (l *writeLog) next() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tried++
	return l.tried
}

// record records the outcome of a write.
func (l *writeLog) record(value int64, v verdict) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch v {
	case done:
		l.confirmed = append(l.confirmed, confirmation{value, time.Now()})
	case unknown, queued:
		l.unknown[value] = true
	}
}

// last returns the highest confirmed number, or 0.
func (l *writeLog) last() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.confirmed) == 0 {
		return 0
	}
	return l.confirmed[len(l.confirmed)-1].value
}

// possible reports whether the owner may have this number: it is the last confirmed one, or its
// outcome is unknown.
func (l *writeLog) possible(value int64) bool {
	last := l.last()
	l.mu.Lock()
	defer l.mu.Unlock()
	return value == last || l.unknown[value]
}

// replacedAt returns when a number was confirmed to be replaced, if it was.
func (l *writeLog) replacedAt(value int64) (time.Time, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unknown[value] {
		return time.Time{}, false // it may have been applied at any time
	}
	at, _ := slices.BinarySearchFunc(l.confirmed, value+1, func(c confirmation, v int64) int { return int(c.value - v) })
	if at == len(l.confirmed) {
		return time.Time{}, false
	}
	return l.confirmed[at].at, true
}
