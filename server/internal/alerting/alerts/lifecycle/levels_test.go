package lifecycle

import (
	"testing"

	"banyan/model"
)

func TestOldestLevelsBecomeUnknown(t *testing.T) {
	var r Record
	for i := range model.Time(MaxLevels + 3) {
		r.leaveLevel(model.SeverityWarning, i)
	}
	if len(r.Levels) != MaxLevels || r.Levels[0] != (Level{Until: 3}) || r.Levels[1] != (Level{model.SeverityWarning, 4}) {
		t.Errorf("got %v", r.Levels)
	}
}
