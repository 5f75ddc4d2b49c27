package migration

import (
	"banyan/internal/settingsfile"
	"banyan/model"
)

// Latest is the Revision of settings that are given now.
func Latest() int { return len(steps) }

// Revision returns how many steps lie behind a context with a schema. Whatever stores its settings
// without that schema stores this number with them, and later passes it to Since.
func Revision(schema *model.Schema) int {
	if len(Held(schema)) > 0 {
		return 0
	}
	return Latest()
}

// Since returns the changes to a kind's settings that were stored without a schema, at a Revision.
func Since(revision int, kind string) (changes []settingsfile.Migration) {
	for _, i := range stepsOf[kind] {
		s := &steps[i]
		retires := s.Drop && s.When == nil || s.MoveTo != ""
		if i >= revision && (s.Universal || retires) {
			changes = append(changes, settingsfile.Migration{Setting: s.Setting, Pin: s.Pin, Needs: s.Needs, Drop: s.Drop, MoveTo: s.MoveTo})
		}
	}
	return changes
}
