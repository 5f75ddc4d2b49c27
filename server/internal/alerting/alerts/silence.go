package alerts

import (
	"slices"
	"strings"

	"banyan/model"
)

// isPushed reports whether the variable belongs to a device that sends its values, or to an MQTT topic.
func (in *instance) isPushed() bool {
	return strings.HasPrefix(in.kind, "mqtt.") || in.traits != nil && in.traits.Pushed
}

// becomesUnknown reports whether the verdict Unknown would be news for an alert.
func (in *instance) becomesUnknown() bool { return in.Active() && in.Record.Unknown == "" }

// inputFellSilent reports whether a variable is stale only because it is overdue by its rhythm, or is
// computed from such values.
func (e *engine) inputFellSilent(in *instance) bool {
	at := model.Address{Path: in.path, Name: in.variable}
	result := in.def.results[at]
	switch {
	case in.linkDown:
		return false
	case result == nil:
		return e.FellSilent(at)
	}

	var unusable []model.Address
	for source := range result.sources {
		if e.latest(source.Path, source.Name).Quality.Level != model.Good {
			unusable = append(unusable, source)
		}
	}
	return e.allFellSilent(unusable)
}

// allFellSilent reports whether there are variables, and each is overdue by its rhythm.
func (e *engine) allFellSilent(variables []model.Address) bool {
	return len(variables) > 0 && !slices.ContainsFunc(variables, func(at model.Address) bool { return !e.FellSilent(at) })
}
