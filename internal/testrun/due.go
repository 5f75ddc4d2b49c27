package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	// budget is how long `make test-due` should take, by the recorded times.
	budget = 30 * time.Minute

	// assumedLength is the time of a suite that never ran.
	assumedLength = 10 * time.Minute

	// overdueAfter is the age from which the oldest suite runs even if it does not fit. Without it, a
	// long suite, or one of which little changes, could wait forever behind the others.
	overdueAfter = 7 * 24 * time.Hour

	// namedPackages is how many changed packages a reason names.
	namedPackages = 2
)

// urgency is why a suite should run. Lower values go first.
type urgency int

const (
	hasFailed urgency = iota
	isOverdue
	hasChanges
	isUnchanged
)

// candidate is a suite with its last run, and what has changed since.
type candidate struct {
	record
	covered       int      // how many packages it covers
	changed       []string // those of them that have changed
	unknownCommit bool     // all count as changed
	overdue       bool
}

func (c candidate) urgency() urgency {
	switch {
	case c.Result == failed:
		return hasFailed
	case c.overdue:
		return isOverdue
	case c.changedShare() > 0:
		return hasChanges
	}
	return isUnchanged
}

// changedShare ranks a suite that is about the changed packages above one that also covers many others.
func (c candidate) changedShare() float64 {
	if c.unknownCommit {
		return 1
	}
	return float64(len(c.changed)) / float64(max(c.covered, 1))
}

func (c candidate) length() time.Duration {
	if c.Started.IsZero() {
		return assumedLength
	}
	return time.Duration(c.Seconds) * time.Second
}

func (c candidate) reason() string {
	lastRun := c.Started.Format(time.DateOnly)
	switch {
	case c.urgency() == hasFailed:
		return "failed on " + lastRun
	case c.Started.IsZero():
		return "never ran"
	case c.urgency() == isOverdue:
		return "overdue: last ran on " + lastRun
	case c.unknownCommit:
		return fmt.Sprintf("all counts as changed: its commit %q is unknown", c.Commit)
	case c.urgency() == isUnchanged:
		return "spare time: last ran on " + lastRun
	}

	names := strings.Join(c.changed[:min(namedPackages, len(c.changed))], ", ")
	if len(c.changed) > namedPackages {
		names += ", ..."
	}
	return fmt.Sprintf("%d of %d packages changed: %s", len(c.changed), c.covered, names)
}

// choose returns the suites to run now, and those with changes that have to wait. Failed suites and
// the overdue one always run, and so does the first in rank. The others run if they fit the budget.
func choose(candidates []candidate, now time.Time) (chosen, waiting []candidate) {
	ranked := slices.SortedStableFunc(slices.Values(candidates), func(a, b candidate) int { return a.Started.Compare(b.Started) })
	oldest := slices.IndexFunc(ranked, func(c candidate) bool { return c.Result != failed })
	if oldest >= 0 {
		ranked[oldest].overdue = now.Sub(ranked[oldest].Started) > overdueAfter
	}
	slices.SortStableFunc(ranked, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.urgency(), b.urgency()), cmp.Compare(b.changedShare(), a.changedShare()))
	})

	for _, c := range ranked {
		always := c.urgency() <= isOverdue || len(chosen) == 0
		switch {
		case always || totalLength(chosen)+c.length() <= budget:
			chosen = append(chosen, c)
		case c.urgency() == hasChanges:
			waiting = append(waiting, c)
		}
	}
	return chosen, waiting
}

func totalLength(suites []candidate) (total time.Duration) {
	for _, c := range suites {
		total += c.length()
	}
	return total
}

// printCandidates prints a heading and a line for each suite, or nothing if there is none.
func printCandidates(out io.Writer, heading string, suites []candidate) {
	if len(suites) == 0 {
		return
	}
	minutes := func(d time.Duration) int { return max(int(d.Round(time.Minute).Minutes()), 1) }
	fmt.Fprintf(out, "%s, about %d min:\n", heading, minutes(totalLength(suites)))
	for _, c := range suites {
		fmt.Fprintf(out, "  %-16s %3d min  %s\n", c.suite, minutes(c.length()), c.reason())
	}
}
