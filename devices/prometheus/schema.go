package prometheus

import (
	"runtime"
	"strings"
	"sync"
	"weak"

	"banyan/devices"
	"banyan/internal/text/clip"
	"banyan/model"
)

// Variables of a series, by its shape.
const (
	seriesValue = 0
	seriesRate  = 1 // per-second rate of a counter

	histogramSum = 1
	histogramP50 = 2
)

// maxHelpBytes is how much of a help text becomes the description.
const maxHelpBytes = 500

// schemaKey is everything that schemaOf depends on.
type schemaKey struct {
	name, help, declared, steps string
	shape                       metricShape
	named                       bool
}

// schemas maps a schemaKey to a weak pointer, for as long as something uses the schema.
var schemas sync.Map

// sharedSchema is schemaOf, with one copy for all targets that have the metric.
func sharedSchema(f *family, named bool, steps []string) *model.Schema {
	help := strings.Clone(f.help[:min(len(f.help), maxHelpBytes+1)])
	key := schemaKey{f.name, help, string(f.declared), strings.Join(steps, " "), f.shape, named}
	if known, there := schemas.Load(key); there {
		if s := known.(weak.Pointer[model.Schema]).Value(); s != nil {
			return s
		}
	}

	s := schemaOf(f, named, steps)
	pointer := weak.Make(s)
	schemas.Store(key, pointer)
	runtime.AddCleanup(s, func(key schemaKey) { schemas.CompareAndDelete(key, pointer) }, key)
	return s
}

// schemaOf returns the schema of a series. If named is set, it has the settings that hold the metric's name
// and labels for PromQL.
func schemaOf(f *family, named bool, steps []string) *model.Schema {
	help := f.help
	if help == "" {
		help = "The metric has no help text."
	}
	if len(help) > maxHelpBytes {
		help = clip.Prefix(help, maxHelpBytes) + "..."
	}
	number := func(name, description string) model.Variable {
		return model.Variable{Name: name, Type: model.TypeFloat64, Description: description}
	}
	s := &model.Schema{Kind: devices.KindScraped, Description: help, Variables: []model.Variable{number("value", "The scraped value.")}}
	switch f.shape {
	case shapeCounter:
		s.Variables = append(s.Variables, model.Variable{Name: "rate", Type: model.TypeFloat64, Unit: "1/s", Description: "Rate of increase between the last two scrapes."})
	case shapeHistogram, shapeSummary:
		s.Variables = []model.Variable{number("count", "Number of observations."), number("sum", "Sum of the observations.")}
		for _, q := range []string{"p50", "p90", "p99"} {
			s.Variables = append(s.Variables, number(q, "The "+q[1:]+"th percentile of all observations since the target started."))
		}
	}
	for _, name := range steps {
		s.Variables = append(s.Variables, number(name, "As scraped."))
	}
	if named {
		s.Settings = devices.SeriesSettings(f.name, string(f.declared))
	}
	return s
}
