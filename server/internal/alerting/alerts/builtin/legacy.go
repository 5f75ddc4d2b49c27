package builtin

import (
	"maps"
	"slices"

	"banyan/model"
	"banyan/store"
)

// former has the settings with which earlier releases created a definition, where they differ from today's.
var former = map[string]map[string]string{
	definitionFailing: {"watch": "/alerts/**:problem, /models/**:problem", "when": `value != ""`},
	"report-failing":  {"when": `value == "failing" && kind in ["table", "availability-report", "alert-report", "consumption-report", "query-report"]`},
}

// Updates returns today's values for a stored definition that still has all the former ones.
func Updates(name string, stored func(setting string) model.Value) (settings []store.Setting) {
	for _, setting := range slices.Sorted(maps.Keys(former[name])) {
		if stored(setting).Text() != former[name][setting] {
			return nil
		}
		settings = append(settings, store.Setting{Name: setting, Value: Definitions[name][setting]})
	}
	return settings
}
