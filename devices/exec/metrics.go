package exec

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/internal/perfdata"
	"banyan/model"
)

// keepMetric is how long a metric stays after the plugin last printed it. Plugins print none while
// their service is down, and that must not remove the history.
const keepMetric = 30 * 24 * time.Hour

// The variables of a metric. Only a counter has the last.
const (
	metricValue = iota
	metricLevel
	metricWarning
	metricCritical
	metricMin
	metricMax
	metricRate
)

const counterUnit = "c"

// metricSchemas lets all metrics with the same unit share a schema. Plugins can print any unit, so
// the cache is cleared when it reaches maxSchemas.
var metricSchemas = struct {
	sync.Mutex
	byUnit map[string]*model.Schema
}{byUnit: map[string]*model.Schema{}}

const maxSchemas = 256

func metricSchema(unit string) *model.Schema {
	metricSchemas.Lock()
	defer metricSchemas.Unlock()
	if metricSchemas.byUnit[unit] == nil {
		if len(metricSchemas.byUnit) == maxSchemas {
			clear(metricSchemas.byUnit)
		}
		metricSchemas.byUnit[unit] = newMetricSchema(unit)
	}
	return metricSchemas.byUnit[unit]
}

func newMetricSchema(unit string) *model.Schema {
	counter := unit == counterUnit
	if counter {
		unit = ""
	}
	s := &model.Schema{Kind: NagiosKind + ".metric", Description: "One item of a plugin's performance data.", Variables: []model.Variable{
		metricValue:    {Name: "value", Type: model.TypeFloat64, Unit: unit, Description: "The measurement."},
		metricLevel:    {Name: "level", Type: model.TypeString, Description: "Where the value lies in its thresholds: ok, warning or critical."},
		metricWarning:  {Name: "warning", Type: model.TypeString, Description: "The plugin's warning threshold, as a range; empty if it has none."},
		metricCritical: {Name: "critical", Type: model.TypeString, Description: "The plugin's critical threshold, as a range; empty if it has none."},
		metricMin:      {Name: "min", Type: model.TypeFloat64, Unit: unit, Description: "The lowest possible value."},
		metricMax:      {Name: "max", Type: model.TypeFloat64, Unit: unit, Description: "The highest possible value."},
	}}
	if counter {
		s.Variables = append(s.Variables, model.Variable{Name: "rate", Type: model.TypeFloat64, Unit: "1/s", Rate: true, Description: "Increase of the counter per second."})
	}
	return s
}

// metrics are the performance data of one plugin, as rows. Only polls use them.
type metrics struct {
	rows  devices.Rows
	known map[string]*metric // by label
}

type metric struct {
	schema *model.Schema
	unit   string
	seen   model.Time // when it was last printed, or found after a restart
	last   float64    // the value of the previous run, or NaN
}

var (
	qualityNoValue = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	qualityAbsent  = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
)

// publish publishes the metrics that the plugin has printed. Known metrics that it has not printed
// become bad, and are removed after keepMetric.
func (m *metrics) publish(publish devices.Publisher, printed []perfdata.Metric, now model.Time) error {
	if err := m.restore(publish, now); err != nil {
		return err
	}
	batches := map[string][]devices.Update{}
	for _, p := range printed {
		known := m.known[p.Label]
		if known != nil {
			p = p.In(known.unit) // or thresholds on the value would change their meaning
		}
		if known == nil || known.unit != p.Unit && !math.IsNaN(p.Value) { // the value U (undetermined) has no unit
			known = &metric{schema: metricSchema(p.Unit), unit: p.Unit, last: math.NaN()}
			m.known[p.Label] = known
		}
		batches[p.Label] = known.updates(p, now)
	}
	labels := slices.SortedFunc(maps.Keys(m.known), func(a, b string) int { return cmp.Or(cmp.Compare(m.known[b].seen, m.known[a].seen), cmp.Compare(a, b)) })
	var rows []devices.Row
	for i, label := range labels {
		known := m.known[label]
		if i >= perfdata.MaxMetrics || now.Std().Sub(known.seen.Std()) > keepMetric {
			delete(m.known, label)
			continue
		}
		rows = append(rows, devices.Row{Name: label, Schema: known.schema})
		if batches[label] == nil {
			known.last = math.NaN()
			for v := range known.schema.Variables {
				batches[label] = append(batches[label], devices.Update{Variable: v, Quality: qualityNoValue, Source: now})
			}
		}
	}
	to, err := m.rows.Place(publish, rows)
	for i := range to {
		to[i].Publish(batches[rows[i].Name])
	}
	return err
}

// restore loads the metrics from before a restart, once.
func (m *metrics) restore(publish devices.Publisher, now model.Time) error {
	if m.known != nil {
		return nil
	}
	m.rows = devices.Rows{Segment: "perfdata", Label: "Performance data"}
	stored, err := m.rows.Adopt(publish)
	if err != nil {
		return err
	}
	m.known = map[string]*metric{}
	for _, child := range stored {
		if child.Schema == nil || len(child.Schema.Variables) <= metricMax {
			continue
		}
		unit := child.Schema.Variables[metricValue].Unit
		if child.Schema.VariableIndex("rate") >= 0 {
			unit = counterUnit
		}
		m.known[child.Label] = &metric{schema: metricSchema(unit), unit: unit, seen: now - 1, last: math.NaN()}
	}
	return nil
}

func (m *metric) updates(p perfdata.Metric, now model.Time) []devices.Update {
	number := func(variable int, v float64, otherwise model.Quality) devices.Update {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return devices.Update{Variable: variable, Quality: otherwise, Source: now}
		}
		return devices.Update{Variable: variable, Value: model.Float64(v), Source: now}
	}
	level := devices.Update{Variable: metricLevel, Value: model.String(stateNames[stateOK]), Source: now}
	switch {
	case math.IsNaN(p.Value):
		level.Value, level.Quality = model.Value{}, qualityNoValue
	case p.Critical.Alerts(p.Value):
		level.Value = model.String(stateNames[stateCritical])
	case p.Warning.Alerts(p.Value):
		level.Value = model.String(stateNames[stateWarning])
	}
	batch := []devices.Update{
		number(metricValue, p.Value, qualityNoValue), level,
		{Variable: metricWarning, Value: model.String(p.Warning.Text), Source: now},
		{Variable: metricCritical, Value: model.String(p.Critical.Text), Source: now},
		number(metricMin, p.Min, qualityAbsent), number(metricMax, p.Max, qualityAbsent),
	}
	if m.unit == counterUnit {
		rate := math.NaN()
		if p.Value >= m.last && now > m.seen {
			rate = (p.Value - m.last) / now.Std().Sub(m.seen.Std()).Seconds()
		}
		batch = append(batch, number(metricRate, rate, model.QualityNotRead))
	}
	m.seen, m.last = now, p.Value
	return batch
}
