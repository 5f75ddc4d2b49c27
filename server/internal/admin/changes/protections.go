package changes

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/model"
)

// liftedByRemoval describes the protection that ends when a step removes or disables its context.
func liftedByRemoval(st *step) []string {
	if warning := st.declared.Traits.Stops.Warning(); warning != "" {
		return []string{warning}
	}
	return nil
}

// lifted names the protections that a step removes, if it creates or changes a context.
func lifted(st *step) (lifts []string) {
	wasEnabled := st.present != nil && st.present.SettingNamed(enabled.Name).Bool()
	switch {
	case st.Kind == access.KindOverride && st.value(enabled).Equal(model.Bool(false)):
		lifts = append(lifts, "its check raises no alerts")
	case st.Kind == access.KindOverride:
	case wasEnabled && !st.isEnabled():
		lifts = liftedByRemoval(st)
	case st.declared.Traits.Stops == model.StopsSilencing:
		lifts = append(lifts, "it silences what it covers")
	case st.present != nil && !wasEnabled && st.isEnabled():
		lifts = liftedByEnabling(st)
	}

	for _, it := range st.Items {
		before := effective(st.schema, it.field, it.Old.Value)
		after := effective(st.schema, it.field, it.New.Value)
		setting := st.declared.Declared(it.Name)
		switch {
		case it.Sort != "":
		case it.Secret && it.New.IsNone():
			lifts = append(lifts, "the secret "+it.Name+" is cleared")
		case setting.Weakens(before, after):
			lifts = append(lifts, fmt.Sprintf("%s becomes %s", it.Name, cmp.Or(after.String(), "empty")))
		case setting.Shortens(before, after) && setting.Type != model.TypeDuration:
			lifts = append(lifts, fmt.Sprintf("%s becomes %s, so older data may be deleted", it.Name, after))
		case setting.Shortens(before, after):
			lifts = append(lifts, fmt.Sprintf("%s becomes %s, so older data is deleted", it.Name, after))
		case st.present != nil && st.selects(setting):
			lifts = append(lifts, st.reselected(it.Name))
		}
	}
	return lifts
}

// liftedByEnabling names the weak settings that take effect again when a step enables its context.
func liftedByEnabling(st *step) (lifts []string) {
	for i := range st.declared.Settings {
		s := &st.declared.Settings[i]
		f := field{Name: s.Name}
		if _, changed := st.values[f]; !changed && s.Weakens(s.Default, effective(st.schema, f, st.value(f))) {
			lifts = append(lifts, fmt.Sprintf("%s applies again", s.Name))
		}
	}
	return lifts
}

// selects reports whether a setting decides which contexts the step's own protects or stores.
func (st *step) selects(s *model.Setting) bool {
	namesContexts := s.Means.Has(model.HoldsPaths) && !s.Means.Has(model.HoldsCode) && !s.Means.Has(model.Commands)
	return namesContexts && st.declared.Traits.Stops.Warning() != ""
}

// reselected warns of a change to a setting for which selects holds.
func (st *step) reselected(setting string) string {
	if st.declared.Traits.Sends == model.SendsNothing && st.declared.Means(model.Retention) {
		return setting + " changes what it applies to, so other data gets its retention and may be deleted"
	}
	return setting + " changes what it applies to"
}

// canCommand reports whether the step leaves a definition that writes to equipment by itself.
func (st *step) canCommand() bool {
	return slices.ContainsFunc(st.declared.Settings, func(s model.Setting) bool {
		return s.Means.Has(model.Commands) && st.value(field{Name: s.Name}).Text() != ""
	})
}

// changesBehaviour reports whether a step can change when a definition acts, or what it does.
func (st *step) changesBehaviour() bool {
	acts := func(it item) bool { return it.Sort == "" && !st.declared.Declared(it.Name).Means.Has(model.Describes) }
	return st.Op == opCreate || slices.ContainsFunc(st.items(), acts)
}
