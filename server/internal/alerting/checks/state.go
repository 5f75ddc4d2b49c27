package checks

import (
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
)

// StateName names the state of an enabled check that has a level, unless it cannot be judged.
func StateName(level rule.Level, unknown, unused bool) string {
	switch {
	case unknown:
		return StateUnknown
	case unused:
		return StateUnused
	}
	return level.String()
}

// Listed returns the state as lists show it. It omits values that are not good, and explains why a
// level does not count yet if delayed is set.
func (s State) Listed(quality model.Quality, delayed bool) State {
	if quality.Level != model.Good {
		s.Value = model.Value{}
		s.Reading.Measure = rule.None
	}
	if s.Detail == "" && delayed {
		s.Detail = "it counts after a delay of " + s.Rule.Wait.String()
	}
	return s
}

// Missing says why no check runs in the scope of a path that lacks the built-in definition.
func Missing(path model.Path) string {
	if !Scope(path).IsRoot() {
		return "the tenant's alerts/checks is not the built-in definition; the node creates that once the path is free"
	}
	return DefinitionPath.String() + " is not the built-in definition; free that path, and restart the node"
}
