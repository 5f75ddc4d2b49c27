package history

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// The settings of a pushed series. Their names have a dot, so they cannot clash with a metric's name.
const (
	// SettingLabels holds its labels in the form that an older release reads, in which no label has
	// the name of a built-in one.
	SettingLabels = devices.SettingSeriesLabels
	// SettingSent holds the labels as they were sent, if that differs.
	SettingSent = "series.sent"
	// SettingStandard has as its default the name that OpenTelemetry's specification gives its metric.
	// An older release ignores it, and so goes on using MetricName.
	SettingStandard = "series.standard"
)

// SeriesDefault returns the default of a setting, which applies to all series of a schema.
func SeriesDefault(schema *model.Schema, setting string) string {
	if i := schema.SettingIndex(setting); i >= 0 {
		return schema.Settings[i].Default.Text()
	}
	return ""
}

func isSeries(kind string) bool {
	return kind == archive.KindReceived || kind == devices.KindScraped || kind == devices.KindScrapeTarget
}

// MetricName returns the Prometheus name of a pushed or scraped metric. It returns "" for any other
// schema, and for a metric that an older release has scraped.
func MetricName(schema *model.Schema) string {
	if !isSeries(schema.Kind) {
		return ""
	}
	name := SeriesDefault(schema, devices.SettingSeriesName)
	if name == "" && schema.Kind == archive.KindReceived && len(schema.Variables) > 0 {
		return schema.Variables[0].Name
	}
	return name
}

// StandardName returns the name under which queries list a metric from OTLP, or "" if that is MetricName.
func StandardName(schema *model.Schema) string { return SeriesDefault(schema, SettingStandard) }

// seriesText returns the labels of a pushed or scraped series as JSON.
func seriesText(c *tree.Context) string {
	if !isSeries(c.Schema.Kind) {
		return ""
	}
	return cmp.Or(c.SettingNamed(SettingSent).Text(), c.SettingNamed(SettingLabels).Text())
}

// SeriesLabels returns the labels of a pushed or scraped series, as they are in Prometheus.
func SeriesLabels(c *tree.Context) map[string]string { return decodeLabels(seriesText(c)) }

// MayHaveLabel is a quick test that returns false if SeriesLabels has none of the names.
func MayHaveLabel(c *tree.Context, names []string) bool {
	text := seriesText(c)
	return text != "" && slices.ContainsFunc(names, func(name string) bool { return strings.Contains(text, `"`+name+`":`) })
}

// Described returns a context with the metric name and the labels of a removed series, if it had any.
// That can be the live context, since a histogram's bucket can be removed while its context stays.
func (h *History) Described(r *Removed) *tree.Context {
	if r.Context.Schema.Kind == devices.KindScraped && r.Context.Settings == nil {
		if c, exists := h.cfg.Tree.Lookup(r.Context.Path); exists && c.ID == r.Context.ID {
			return &c
		}
	}
	return r.Context
}

// describeSeries gives a removed context the name and the labels that it was scraped with.
func describeSeries(c *tree.Context, metric, labels string) {
	if metric != "" && isSeries(c.Schema.Kind) && len(metric)+len(labels) <= maxSeriesBytes {
		c.Schema.Settings = devices.SeriesSettings(metric, "")
		c.Settings = []model.Value{model.String(labels), {}, {}}
	}
}

// maxSeriesBytes bounds what a provider says about a removed series.
const maxSeriesBytes = 8 << 10

// PushedLabels returns the labels that a series was pushed with, and nil for any other context.
func PushedLabels(c *tree.Context) map[string]string {
	if c.Schema.Kind != archive.KindReceived {
		return nil
	}
	return decodeLabels(c.SettingNamed(SettingLabels).Text())
}

func decodeLabels(text string) map[string]string {
	if plain := plainLabels(text); plain != nil {
		return plain
	}
	var labels map[string]string
	_ = json.Unmarshal([]byte(text), &labels) // a provider may send anything
	return labels
}

// plainLabels is a fast path for labels as a receiver writes them. It returns nil if any has an escape.
func plainLabels(text string) map[string]string {
	rest, opened := strings.CutPrefix(text, `{"`)
	rest, closed := strings.CutSuffix(rest, `"}`)
	if !opened || !closed || strings.Contains(rest, `\`) {
		return nil
	}
	labels := map[string]string{}
	for pair := range strings.SplitSeq(rest, `","`) {
		name, value, found := strings.Cut(pair, `":"`)
		if !found || strings.Contains(name, `"`) || strings.Contains(value, `"`) {
			return nil
		}
		labels[name] = value
	}
	return labels
}

// PushedLabel finds one label of a pushed or scraped series without decoding all. It finds nothing if
// the labels contain an escape.
func PushedLabel(c *tree.Context, name string) (value string, found bool) {
	if !isSeries(c.Schema.Kind) {
		return "", false
	}
	text := c.SettingNamed(SettingLabels).Text()
	if strings.Contains(text, `\`) {
		return "", false
	}
	// Between the quotes there are in turn a name, a colon, a value and a comma.
	i, matched := 0, false
	for part := range strings.SplitSeq(text, `"`) {
		if i%4 == 1 {
			matched = part == name
		} else if i%4 == 3 && matched {
			return part, part != ""
		}
		i++
	}
	return "", false
}
