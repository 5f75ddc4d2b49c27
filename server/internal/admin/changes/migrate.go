package changes

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/core/migration"
)

// migrate restates an entry in today's settings, so that its undo puts back what the old values meant.
func (e *entry) migrate() {
	for _, change := range migration.Since(e.Revision, e.Kind) {
		at := e.indexOf(change.Setting)
		switch {
		case at < 0:
			isNeeded := change.Needs == "" || e.indexOf(change.Needs) >= 0
			if e.Op == opRemove && !change.Pin.IsNone() && isNeeded {
				e.Items = append(e.Items, itemOf(field{Name: change.Setting}, change.Pin, model.Value{}))
			}
		case change.Drop:
			e.Items = slices.Delete(e.Items, at, at+1)
		case change.MoveTo != "":
			e.Items[at].Name = change.MoveTo
		case e.Op == opSet && e.Items[at].Old.IsNone():
			e.Items[at].Old.Value = change.Pin
		case e.Op == opSet && e.Items[at].New.IsNone():
			e.Items[at].New.Value = change.Pin
		}
	}
}

func (e *entry) indexOf(setting string) int {
	return slices.IndexFunc(e.Items, func(it item) bool { return it.field == field{Name: setting} })
}
