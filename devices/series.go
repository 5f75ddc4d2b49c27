package devices

import (
	"strings"

	"banyan/model"
)

// The settings of a context that stands for a Prometheus series. Only the node sets them. No
// variable of such a context has a name like these.
const (
	// SettingSeriesLabels holds the labels as a JSON object.
	SettingSeriesLabels = "series.labels"
	// SettingSeriesName has the metric's name as its default.
	SettingSeriesName = "series.name"
	// SettingSeriesType has the metric's type as its default, where that is known.
	SettingSeriesType = "series.type"
)

// The contexts of a scrape that queries know by their Prometheus names.
const (
	KindScraped = "prometheus.series"
	// KindScrapeTarget describes the scrape itself. Its first variable is VariableScrapeUp.
	KindScrapeTarget = "prometheus.target"
	// SegmentScrapeTarget is that context's segment below the device. It cannot collide with a
	// classic metric name, which has no dot.
	SegmentScrapeTarget = "scrape.target"
	// VariableScrapeUp is false while scrapes fail, which is then a good value.
	VariableScrapeUp = "scrape_up"
)

// The variable of a histogram's bucket or a summary's quantile is named after its label, like
// le_0.5, le_inf and quantile_0.99. A name cannot have a plus sign.
var (
	toStepName   = strings.NewReplacer("+Inf", "inf", "+", "_")
	fromStepName = strings.NewReplacer("inf", "+Inf", "_", "+")
)

// StepVariable names the variable for a value of the label le or quantile.
func StepVariable(label, value string) string { return label + "_" + toStepName.Replace(value) }

// StepOf is the inverse of StepVariable. The label is empty for any other variable.
func StepOf(variable string) (label, value string) {
	if label, value, _ = strings.Cut(variable, "_"); label != "le" && label != "quantile" {
		return "", ""
	}
	return label, fromStepName.Replace(value)
}

// SeriesSettings declares the settings of the series of one metric.
func SeriesSettings(name, metricType string) []model.Setting {
	return []model.Setting{
		{Name: SettingSeriesLabels, Type: model.TypeString, Right: model.RightConfigure, Description: "Its labels, in JSON."},
		{Name: SettingSeriesName, Type: model.TypeString, Default: model.String(name), Right: model.RightConfigure, Description: "Its metric's name."},
		{Name: SettingSeriesType, Type: model.TypeString, Default: model.String(metricType), Right: model.RightConfigure, Description: "Its metric's type."},
	}
}

// SeriesPublisher is a Publisher that can store the labels of Prometheus series.
type SeriesPublisher interface {
	// SeriesChild is Child for a schema with SeriesSettings, and sets SettingSeriesLabels.
	SeriesChild(segment, label string, schema *model.Schema, labels string) (Publisher, error)
}

// StoresSeries reports whether SeriesChild may be called with labels.
func StoresSeries(p Publisher) bool {
	if g, is := p.(*guardedPublisher); is {
		return StoresSeries(g.to)
	}
	_, stores := p.(SeriesPublisher)
	return stores
}

// SeriesChild makes a child with the labels of a series, or an ordinary one if they are empty.
func SeriesChild(p Publisher, segment, label string, schema *model.Schema, labels string) (Publisher, error) {
	if to, stores := p.(SeriesPublisher); stores && labels != "" {
		return to.SeriesChild(segment, label, schema, labels)
	}
	return p.Child(segment, label, schema)
}
