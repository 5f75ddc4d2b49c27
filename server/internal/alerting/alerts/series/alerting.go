package series

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/prometheus/promrules"
	"banyan/internal/text/secrettext"
	"banyan/internal/text/severity"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
)

// The settings that make a definition a Prometheus alerting rule.
const (
	SettingAlertName   = "alertname"
	SettingGroup       = "group"
	SettingOffset      = "query_offset"
	SettingLabels      = "labels"
	SettingAnnotations = "annotations"
)

// maxTemplateQueries limits the different queries that templates run in one evaluation.
const maxTemplateQueries = 100

var pairColumns = []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}}

// AlertingSettings are those of a Prometheus alerting rule.
var AlertingSettings = []model.Setting{
	model.TextOption(SettingAlertName, model.Plain, "Makes a definition on a query a Prometheus alerting rule of this name."),
	model.TextOption(SettingGroup, model.Plain, "The rule group under which the Prometheus API lists it."),
	model.Option(SettingOffset, model.Plain, model.Duration(0), "With alertname: how far in the past the query is evaluated, up to 1h."),
	model.Option(SettingLabels, model.Plain, model.TableValue(&model.Table{Columns: pairColumns}), "With alertname: labels to add to its alerts. Values are Prometheus templates."),
	model.Option(SettingAnnotations, model.Describes, model.TableValue(&model.Table{Columns: pairColumns}),
		"With alertname: Prometheus templates for summary, description, runbook_url and other texts."),
}

// Alerting is what a Prometheus alerting rule has besides its query. It is immutable.
type Alerting struct {
	Name                string
	Offset              time.Duration
	Labels, Annotations map[string]string // as they are written

	labels, annotations map[string]promrules.Template
}

// NewAlerting checks the settings of an alerting rule. It returns nil for another definition.
func NewAlerting(get func(string) model.Value) (*Alerting, error) {
	a := &Alerting{Name: get(SettingAlertName).Text(), Offset: get(SettingOffset).Duration()}
	var wrongLabel, wrongAnnotation error
	a.Labels, a.labels, wrongLabel = templatesOf(SettingLabels, get(SettingLabels))
	a.Annotations, a.annotations, wrongAnnotation = templatesOf(SettingAnnotations, get(SettingAnnotations))
	switch err := cmp.Or(wrongLabel, wrongAnnotation); {
	case err != nil:
		return nil, err
	case a.Name == "" && (len(a.Labels)+len(a.Annotations) > 0 || a.Offset != 0):
		return nil, invalid.Setting(SettingAlertName, "set it like alertname=DiskFull", "labels, annotations and query_offset need an alertname")
	case a.Name == "":
		return nil, nil //nolint:nilnil // it is no alerting rule
	case get(SettingQuery).Text() == "" || len(a.Name) > lifecycle.MaxNameBytes:
		return nil, invalid.Setting(SettingAlertName, "set query too", "an alerting rule needs a query, and a name of at most %d bytes", lifecycle.MaxNameBytes)
	case a.Offset > time.Hour:
		return nil, invalid.Setting(SettingOffset, "use 0 to 1h", "the offset is out of range")
	}
	return a, nil
}

// Rows returns the texts of a table setting, which must have these columns.
func Rows(setting string, v model.Value, columns []model.Column, limit int) (rows [][]string, err error) {
	if v.IsNone() || len(v.Table().Rows) == 0 {
		return nil, nil
	}
	if t := v.Table(); !slices.Equal(t.Columns, columns) || len(t.Rows) > limit {
		return nil, invalid.Setting(setting, "give each row a text for each column", "it needs the %d columns of its default, and at most %d rows", len(columns), limit)
	}
	for _, row := range v.Table().Rows {
		texts := make([]string, len(row))
		for i := range row {
			texts[i] = row[i].Text()
		}
		rows = append(rows, texts)
	}
	return rows, nil
}

func templatesOf(setting string, v model.Value) (map[string]string, map[string]promrules.Template, error) {
	rows, err := Rows(setting, v, pairColumns, promrules.MaxPairs)
	texts := map[string]string{}
	templates := map[string]promrules.Template{}
	for i, row := range rows {
		name := row[0]
		if _, twice := texts[name]; twice || !promrules.LabelName.MatchString(name) || name == labelName {
			return nil, nil, invalid.Setting(setting, "use letters, digits and underscores, and each name once", "row %d: %.64q cannot be its name", i+1, name)
		}
		if setting == SettingAnnotations { // every alert has a copy
			row[1] = secrettext.Masked(row[1])
		}
		texts[name] = row[1]
		if templates[name], err = promrules.ParseTemplate(row[1]); err != nil {
			return nil, nil, invalid.Setting(setting, "write actions like {{ $labels.instance }} or {{ $value | humanize }}", "%s: %s", name, err.Error())
		}
	}
	return texts, templates, err
}

// Grades reports whether each alert takes its severity from its label, which is a template.
func (a *Alerting) Grades() bool {
	if a == nil {
		return false
	}
	t, has := a.labels["severity"]
	return has && !t.IsLiteral()
}

// Texts are the labels and annotations of one alert of an alerting rule.
type Texts struct {
	Labels, Annotations map[string]string
	Severity            model.Severity // zero unless the rule Grades
	Constant            []string       // the labels that no template makes
}

// Describe fills in the record of the sample's alert. Texts set in the definition take precedence
// over annotations; own reports whether the definition sets the message.
func (s *Sample) Describe(r *lifecycle.Record, message template.Template, own bool, description, runbook string) {
	r.Value = template.Text(model.Float64(s.Value))
	r.Labels = s.Labels
	r.Clearable = true
	r.Message = message.Render(func(name string) string {
		known := map[string]string{"series": s.Name, "value": r.Value, "name": r.Path.Base(), "expected": template.Text(model.Float64(s.Expected))}
		return cmp.Or(known[name], s.Labels[strings.TrimPrefix(name, "labels.")])
	})
	if t := s.Texts; t != nil {
		a := t.Annotations
		r.Series = map[string]string{}
		r.Labels = t.Labels
		r.Severity = cmp.Or(t.Severity, r.Severity)
		maps.Copy(r.Series, s.Labels)
		r.Description, r.Runbook = Guidance(a, description, runbook)
		r.Annotations = a
		if !own {
			text := cmp.Or(a["summary"], a["title"], a["message"], a["description"], t.Labels[SettingAlertName]+": "+r.Message)
			r.Message = lifecycle.Shorten(strings.TrimSpace(text), lifecycle.MaxMessageBytes)
		}
	}
	r.Message += s.Caveat
}

// Guidance returns the description and the runbook of an alert: the given ones, or its annotations.
func Guidance(annotations map[string]string, description, runbook string) (_, _ string) {
	return cmp.Or(description, annotations["description"], annotations["message"]), cmp.Or(runbook, annotations["runbook_url"], annotations["runbook"])
}

// nameSamples names the samples by their labels without the metric name, as Prometheus does. If the
// query is a filter, a NaN in the result raises an alert too.
func (a *Alerting) nameSamples(samples []Sample, filter bool) error {
	seen := map[string]bool{}
	for i := range samples {
		s := &samples[i]
		s.Name = identity(s.Labels)
		if seen[s.Name] {
			return model.Errorf(model.KindInvalid, "several series of the result differ only in their names: %s", s.Name)
		}
		seen[s.Name] = true
		if filter && math.IsNaN(s.Value) {
			s.Verdict = lifecycle.Raise
			s.Reason = ""
		}
	}
	return nil
}

// identity returns the name of a series from all its labels except the metric name.
func identity(seriesLabels map[string]string) string {
	seriesLabels = maps.Clone(seriesLabels)
	delete(seriesLabels, labelName)
	return fullName(seriesLabels)
}

// expand renders the templates for each series that raises an alert. A label that is empty is removed.
func (a *Alerting) expand(ctx context.Context, samples []Sample, at time.Time, run func(text string) (promql.Vector, error)) {
	answers, constant := map[string]promql.Vector{}, a.constantLabels()
	var s *Sample
	ask := func(_ context.Context, text string, _ time.Time) (v promql.Vector, err error) {
		s.asked = append(s.asked, text)
		if known, has := answers[text]; has {
			return known, nil
		}
		if len(answers) >= maxTemplateQueries {
			return nil, errors.New("the templates of the rule run too many queries")
		}
		answers[text], err = run(text)
		return answers[text], err
	}
	for i := range samples {
		s = &samples[i]
		if !s.Verdict.Persists() || ctx.Err() != nil {
			continue
		}
		in := promrules.Input{Labels: s.Labels, Value: s.Value, At: at, Query: ask}
		b := labels.NewBuilder(labels.FromMap(s.Labels)).Del(labelName)
		t := &Texts{Annotations: map[string]string{}, Constant: constant}
		for name, text := range a.labels {
			b.Set(name, lifecycle.Shorten(text.Expand(ctx, in), lifecycle.MaxValueBytes))
		}
		for name, text := range a.annotations {
			t.Annotations[name] = lifecycle.Shorten(text.Expand(ctx, in), lifecycle.MaxMessageBytes)
		}
		s.Texts = t
		t.Labels = b.Set(SettingAlertName, a.Name).Labels().Map()
		if a.Grades() {
			t.Severity = severity.OfAlert(t.Labels["severity"])
		}
	}
}
