package catalog

import (
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/runas"
)

// formOf converts the form of a kind that this program declares. Forms do not cross links, so it
// also serves for the same kind at other nodes.
func formOf(declared *model.Schema) (controls []*apiv1.SettingControl) {
	form := slices.Clip(declared.Form)
	if runas.Has(declared) {
		for i := range runas.Settings {
			form = append(form, model.Control{Setting: runas.Settings[i].Name, Internal: true})
		}
	}

	for i := range form {
		c := &form[i]
		controls = append(controls, &apiv1.SettingControl{
			Setting: c.Setting, Basic: c.Basic, When: c.When, Internal: c.Internal,
			Choices: c.Choices, Open: c.Open, Kinds: c.Kinds, List: c.List, Syntax: string(c.Syntax),
			Min: c.Min, Max: c.Max, Unit: c.Unit, Example: c.Example,
		})
	}
	return controls
}
