package migration

import "banyan/model"

// Revision returns how many steps lie behind a context with a schema. Whatever stores its settings
// without that schema stores this number with them, and later passes it to Since.
func Revision(schema *model.Schema) int {
	if len(Held(schema)) > 0 {
		return 0
	}
	return len(steps)
}

// Change is what became of one setting. It has one of Pin, Drop and MoveTo.
type Change struct {
	Setting string
	// Pin is the value that the setting had where it was not set. It matters only if the setting that
	// Needs names, if any, has a value.
	Pin    model.Value
	Needs  string
	Drop   bool
	MoveTo string
}

// Since returns the changes to a kind's settings that were stored without a schema, at a Revision.
func Since(revision int, kind string) (changes []Change) {
	for _, i := range stepsOf[kind] {
		s := &steps[i]
		retires := s.Drop && s.When == nil || s.MoveTo != ""
		if i >= revision && (s.Universal || retires) {
			changes = append(changes, Change{Setting: s.Setting, Pin: s.Pin, Needs: s.Needs, Drop: s.Drop, MoveTo: s.MoveTo})
		}
	}
	return changes
}
