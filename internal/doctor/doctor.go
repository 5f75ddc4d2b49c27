// Package doctor runs health checks on a machine and a node's directory: free disk space,
// permissions, the clock, resource limits and certificates. Each check reports what it found and,
// for a problem, what to do.
//
// It owns these checks and their thresholds. It does not check the parts of a node, such as links
// and devices: their owners report on those.
package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// State is the result of a check.
type State string

// The states, from best to worst. Unknown means that the check could not run, and Skipped that it
// does not apply. Neither is a failure.
const (
	OK      State = "ok"
	Skipped State = "skipped"
	Unknown State = "unknown"
	Warning State = "warning"
	Failed  State = "failed"
)

var bySeverity = []State{OK, Skipped, Unknown, Warning, Failed}

// Finding is one line of the report.
type Finding struct {
	Check  string // the check's name, in a word or two; the same in every run
	State  State
	Detail string // what was found
	Remedy string // what to do about a problem
}

// Found makes a finding.
func Found(check string, state State, remedy, format string, args ...any) Finding {
	if state == OK {
		remedy = ""
	}
	return Finding{check, state, fmt.Sprintf(format, args...), remedy}
}

// Good makes a finding for a check that passed.
func Good(check, format string, args ...any) Finding { return Found(check, OK, "", format, args...) }

// Worst returns the worst state of the findings, or OK if there are none.
func Worst(findings []Finding) State {
	worst := OK
	for _, f := range findings {
		if slices.Index(bySeverity, f.State) > slices.Index(bySeverity, worst) {
			worst = f.State
		}
	}
	return worst
}

// Size formats a number of bytes with a binary unit.
func Size(bytes int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	size, unit := float64(bytes), 0
	for size >= 1024 && unit < len(units)-1 {
		size, unit = size/1024, unit+1
	}
	text := fmt.Sprintf("%.1f", size)
	return strings.TrimSuffix(text, ".0") + " " + units[unit]
}
