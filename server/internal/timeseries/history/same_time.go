package history

import (
	"banyan/access"
	"banyan/internal/doctor"
)

// The setting that says whether another value for the time of a stored reading is a correction.
const (
	settingSameTime = "same_time"
	sameTimeReplace = "replace"
	sameTimeKeep    = "keep"
)

// SameTimeHint tells the user how to resolve the warning for a sum over readings that share a time.
const SameTimeHint = "give the variable a history-policy with same_time=replace if its sender corrects readings, or same_time=keep if each one counts"

const burstHint = "give their history-policy same_time=keep to store each reading, or expect_corrections=true if these are corrections"

// maxNamedBursts is how many variables doctor names.
const maxNamedBursts = 10

// burstSummary is for /system, and so for the alert history-overwritten. It names no variable, because
// those who can read /system may not see it.
func (h *History) burstSummary() []doctor.Finding {
	bursts := h.archive.Bursts()
	if len(bursts) == 0 {
		return nil
	}
	return []doctor.Finding{warning(burstHint+"; banyan doctor names the variables",
		"senders keep replacing their own readings within seconds, so only the last of each time is stored; variables affected: %d", len(bursts))}
}

// burstChecks names the variables of burstSummary that a user may see.
func (h *History) burstChecks(by access.Principal) (found []doctor.Finding) {
	for _, key := range h.archive.Bursts() {
		if _, _, hidden := h.variable(by, "doctor", key.Address); hidden != nil {
			continue
		}
		if len(found) == maxNamedBursts {
			return append(found, warning(burstHint, "the senders of further variables keep replacing their own readings"))
		}
		found = append(found, warning(burstHint, "the sender of %s keeps replacing its own readings within seconds", key.Address))
	}
	return found
}
