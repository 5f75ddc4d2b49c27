package settingsfile

import (
	"slices"

	"banyan/model"
)

// Migration is what has become of a setting since a release stored it. It has one of Pin, Drop and MoveTo.
type Migration struct {
	Setting string
	// Pin is the value that the setting had where it was not set. It matters only if the setting that
	// Needs names, if any, has a value.
	Pin    model.Value
	Needs  string
	Drop   bool
	MoveTo string
}

// migrate returns an entry's settings by today's names. For a context that is to be created, it also returns
// the values that omitted settings had when the file was written. An existing one has its own pins.
func (p *planner) migrate(w *desiredContext, kind *Kind, isNew bool) (fields []field, pins map[string]model.Value) {
	if p.options.Migrations == nil {
		return w.settings, nil
	}
	fields, pins = slices.Clone(w.settings), map[string]model.Value{}
	indexOf := func(name string) int { return slices.IndexFunc(fields, func(f field) bool { return f.name == name }) }
	for _, m := range p.options.Migrations(kind.Name) {
		switch at := indexOf(m.Setting); {
		case at < 0:
			if isNew && (m.Needs == "" || indexOf(m.Needs) >= 0) {
				pins[m.Setting] = m.Pin
			}
		case m.Drop:
			fields = slices.Delete(fields, at, at+1)
		case m.MoveTo != "":
			fields[at].name = m.MoveTo
		}
	}
	return fields, pins
}
