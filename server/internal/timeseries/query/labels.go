package query

import (
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// NodeLabels returns a function that gives a variable its labels, as a user with all rights sees them,
// or no labels if the variable is not to be sent. Use the function from one goroutine, and only briefly.
// Native buckets keep their stored names, since a remote store cannot align them.
func (e *Engine) NodeLabels() history.Labeler {
	reader := tags.NewNodeReader(e.cfg.Tree)
	// Like Prometheus's external labels, these are the same for all series that a query would combine.
	external := &naming{mentioned: map[string]bool{labelNode: true, labelNodeID: true}}
	withSource := &naming{mentioned: map[string]bool{labelNode: true, labelNodeID: true, labelSource: true}}
	asMetrics := e.prometheusNames()
	return func(c *tree.Context, declared *model.Variable) labels.Labels {
		v := variable{declared, new(e.originOf(c))}
		metric, released := storedMetricOf(c.Schema, declared.Name)
		if asMetrics && metric != "" {
			v.metric = newMetric(c, metric, declared.Name, ownLabels(c))
			v.metric.shown = external
			if c.Schema.Kind == archive.KindReceived && v.metric.source.Base() != "default" {
				v.metric.shown = withSource
			}
			return v.labels()
		} else if !released {
			return labels.EmptyLabels()
		}
		v.tags = withPushed(reader.At(c.Path), history.PushedLabels(c))
		if v.label(labelName) != declared.Name {
			return labels.NewBuilder(v.labels()).Set(labelName, declared.Name).Labels()
		}
		return v.labels()
	}
}

// withPushed merges tags into the labels that a series was pushed with, and the pushed labels win. They
// may come from another node, and cannot replace the built-in labels.
func withPushed(inherited model.Tags, pushed map[string]string) model.Tags {
	if len(pushed) == 0 {
		return inherited
	}
	maps.DeleteFunc(pushed, func(name, value string) bool { return name == "" || value == "" || slices.Contains(labelNames, name) })
	for name, value := range inherited {
		if pushed[name] == "" {
			pushed[name] = value
		}
	}
	return pushed
}
