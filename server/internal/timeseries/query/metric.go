package query

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

const (
	labelJob      = "job"
	labelInstance = "instance"
	// labelSource is the path of the device or receiver. It distinguishes series whose labels are equal.
	labelSource = "banyan_source"

	metricUp = "up"
	exported = "exported_"
)

// SettingPrometheusNames is a setting of /system.
const SettingPrometheusNames = "prometheus_names"

// SystemSettings declares it.
var SystemSettings = []model.Setting{model.Option(SettingPrometheusNames, model.Plain, model.Bool(true), "Whether scraped and pushed series have their Prometheus names and labels in queries and remote write.")}

func (e *Engine) prometheusNames() bool {
	system, exists := e.cfg.Tree.Lookup(controller.SystemPath)
	return exists && system.SettingNamed(SettingPrometheusNames).Bool()
}

// metric is the Prometheus identity of a scraped or pushed variable.
type metric struct {
	name   string
	own    map[string]string // its own labels, shared by the variables of a context
	schema *model.Schema
	source model.Path // its device or receiver

	step, bound string  // le or quantile and its value, if the variable stands for one
	owns        [4]bool // for each of builtIn, whether some series of this metric has it as an own label
	shown       *naming // decides which of Banyan's labels it has; nil for all

	histogram bool // the variable stands for a whole native histogram
	postponed bool // it stands for series that are left out only until they are created
}

// queryName returns the name that queries have for a variable or a metric of some kind of context.
func queryName(kind, stored string) string {
	if kind != archive.KindReceived {
		return stored
	}
	return buckets.QueryName(stored)
}

// metricOf is storedMetricOf with the name for queries.
func metricOf(schema *model.Schema, variable string) (name string, released bool) {
	name, released = storedMetricOf(schema, variable)
	return queryName(schema.Kind, name), released
}

// storedMetricOf returns the Prometheus name of a variable, or "". released is false for a variable that
// is known only by that name.
func storedMetricOf(schema *model.Schema, variable string) (name string, released bool) {
	family := history.MetricName(schema)
	if family == "" || schema.Kind == archive.KindReceived {
		return cmp.Or(history.StandardName(schema), family), true
	}
	step, _ := devices.StepOf(variable)
	switch {
	case variable == devices.VariableScrapeUp:
		return metricUp, false
	case schema.Kind == devices.KindScrapeTarget:
		return variable, false
	case step == "le":
		return family + "_bucket", false
	case step != "":
		return family, false
	case variable == "value":
		return family, true
	case variable == "count" || variable == "sum":
		return family + "_" + variable, true
	}
	return "", true
}

// sourceOf returns the path of the device or the receiver that a series belongs to.
func sourceOf(c *tree.Context) model.Path {
	if c.Schema.Kind == devices.KindScrapeTarget {
		return c.Path.Parent()
	}
	return c.Path.Parent().Parent()
}

// ownLabels returns the labels that a series has in Prometheus, without le and quantile if it is scraped.
func ownLabels(c *tree.Context) map[string]string {
	own := history.SeriesLabels(c)
	if own == nil {
		own = map[string]string{}
	}
	if _, stated := own[labelJob]; !stated && c.Schema.Kind != archive.KindReceived {
		own[labelJob] = sourceOf(c).Base()
	}
	maps.DeleteFunc(own, isUnusableLabel)
	return own
}

// isUnusableLabel reports whether a label must be dropped. A provider may send anything.
func isUnusableLabel(name, value string) bool { return name == "" || name == labelName || value == "" }

func newMetric(c *tree.Context, name, variable string, own map[string]string) *metric {
	m := &metric{name: name, own: own, schema: c.Schema, source: sourceOf(c)}
	if c.Schema.Kind == devices.KindScraped {
		m.step, m.bound = devices.StepOf(variable)
	}
	return m
}

// label returns the value of a label. decided is false if it is one of Banyan's labels, which the
// variable supplies.
func (m *metric) label(name string) (value string, decided bool) {
	value = m.own[name]
	if name == labelName {
		return m.name, true
	} else if name == m.step {
		return m.bound, true
	} else if value != "" {
		return value, true
	}
	i := slices.Index(builtIn, name)
	ownedByMetric := i >= 0 && m.owns[i]
	if ownedByMetric || m.shown != nil && !m.shown.shows(m, name) {
		return "", true
	}
	if name == labelSource {
		return m.source.String(), true
	}
	return "", false
}

// isBound reports whether a matcher names the bucket or quantile in another spelling: queries for
// Prometheus 3 have le="1.0" where those for Prometheus 2 have le="1".
func (m *metric) isBound(matcher *labels.Matcher) bool {
	if matcher.Name != m.step || matcher.Type != labels.MatchEqual && matcher.Type != labels.MatchNotEqual {
		return false
	}
	own, _ := strconv.ParseFloat(m.bound, 64) // the driver has checked it
	asked, err := strconv.ParseFloat(matcher.Value, 64)
	return err == nil && asked == own
}

// target identifies a scrape target, which Prometheus assumes to be unique.
type target struct{ job, instance string }

func (m *metric) target() target { return target{m.own[labelJob], m.own[labelInstance]} }
