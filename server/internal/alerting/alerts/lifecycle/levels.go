package lifecycle

import (
	"slices"

	"banyan/model"
)

// MaxLevels is how many earlier severities a record remembers.
const MaxLevels = 16

// Level is a severity that an alert had until some time. It is zero where that is no longer known.
type Level struct {
	Severity model.Severity `json:"severity"`
	Until    model.Time     `json:"until"`
}

// leaveLevel remembers the severity that an alert has just left.
func (r *Record) leaveLevel(was model.Severity, now model.Time) {
	levels := append(slices.Clone(r.Levels), Level{Severity: was, Until: now})
	if len(levels) > MaxLevels {
		levels = levels[1:]
		levels[0].Severity = 0
	}
	r.Levels = levels
}
