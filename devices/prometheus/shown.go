package prometheus

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// shownFamily is what is remembered of a metric from one scrape to the next. It has no maps: most
// metrics have one series, and the smallest map has room for eight.
type shownFamily struct {
	rows    devices.Rows
	shape   metricShape
	placed  bool // rows has exactly these series; false after an error
	schemas []keyedSchema
	repeats repeats
	series  []shownSeries // ordered by name
}

type keyedSchema struct {
	key    string // the names of its buckets or quantiles
	schema *model.Schema
}

// shownSeries is a series that has a context.
type shownSeries struct {
	name   string
	schema *model.Schema
	to     devices.Publisher
	from   positions
	named  bool // its context has its labels, so they are not kept here
	// countless is set if relabeling may have dropped the count. The +Inf bucket must then not replace it.
	countless bool
	counter   counterReading
	published model.Time  // the time of its last readings
	steps     *shownSteps // nil without buckets or quantiles
}

// shownSteps holds the buckets or quantiles of a series.
type shownSteps struct {
	all   []step
	named []position // the positions of the steps that are variables

	// lost names the variables of steps that the series no longer has. They stay for keepLostFor, because
	// a query that does not see the latest scrape yet must still find them.
	lost   []string
	lostAt time.Time
}

const keepLostFor = 5 * time.Second

func hasLostSteps(entry shownSeries) bool { return entry.steps != nil && len(entry.steps.lost) > 0 }

// keepLost compares the steps with those of the last layout, and appends the names of lost ones to names.
func (s *shownSteps) keepLost(before *shownSteps, shape metricShape, names []string) []string {
	if before == nil {
		return names
	}

	stays := func(name string) bool { return slices.Contains(names, name) }
	if time.Since(before.lostAt) < keepLostFor {
		s.lost = slices.DeleteFunc(slices.Clone(before.lost), stays)
		s.lostAt = before.lostAt
	}
	if !slices.EqualFunc(s.all, before.all, func(a, b step) bool { return a.label == b.label }) {
		_, had := (&series{steps: before.all}).namedSteps(shape)
		s.lost = append(slices.DeleteFunc(had, stays), s.lost...)
		s.lostAt = time.Now()
	}

	s.lost = s.lost[:min(len(s.lost), maxSteps-len(names))]
	return append(names, s.lost...)
}

// place gives each series its context. It returns the series that are not fully available to PromQL
// because they exceed a limit.
func (f *shownFamily) place(publish devices.Publisher, t *target, metric *family, list []*series) (leftOut []*series, err error) {
	if f.shape != metric.shape {
		*f = shownFamily{rows: f.rows, shape: metric.shape}
	}

	shown := make([]shownSeries, len(list))
	stepNames := make([][]string, len(list))
	encoded := make([]string, len(list)) // the labels of those that were not named yet
	stores := devices.StoresSeries(publish)
	for i, s := range list {
		entry, before := f.successor(s)
		if stores && !entry.named {
			encoded[i], entry.named = t.labelsOf(s.labels), true
		}
		if len(encoded[i]) > maxSeriesLabelBytes || len(metric.name) > model.MaxPathBytes || len(s.steps) > maxSteps {
			encoded[i], entry.named = "", false
			leftOut = append(leftOut, s)
		}
		if entry.named && entry.steps != nil {
			entry.steps.named, stepNames[i] = s.namedSteps(f.shape)
			stepNames[i] = entry.steps.keepLost(before, f.shape, stepNames[i])
		}

		entry.countless = stores && len(t.rules) > 0 && s.from.value == absent
		shown[i] = entry
	}
	f.assignSchemas(metric, shown, stepNames)

	if !f.placed || !slices.EqualFunc(f.series, shown, sameContext) {
		for i, s := range list {
			if shown[i].named && encoded[i] == "" {
				encoded[i] = t.labelsOf(s.labels)
			}
		}
		if err := f.placeRows(publish, metric, shown, encoded); err != nil {
			return nil, err
		}
	}
	f.series = shown
	f.repeats = metric.repeats
	return leftOut, nil
}

func sameContext(a, b shownSeries) bool { return a.name == b.name && a.schema == b.schema }

// placeRows makes the folder hold these series, with their labels in JSON, and sets their publishers.
func (f *shownFamily) placeRows(publish devices.Publisher, metric *family, shown []shownSeries, encoded []string) error {
	rows := make([]devices.Row, len(shown))
	for i := range shown {
		entry := &shown[i]
		rows[i] = devices.Row{Name: cmp.Or(entry.name, "value"), Label: cmp.Or(entry.name, metric.name), Schema: entry.schema, Labels: encoded[i]}
	}

	to, err := f.rows.Place(publish, rows)
	f.placed = err == nil
	for i := range to {
		shown[i].to = to[i]
	}
	return err
}

// successor returns a series of a new layout, with its context and its counter from the last one.
// before is the steps that it had as variables, or nil.
func (f *shownFamily) successor(s *series) (next shownSeries, before *shownSteps) {
	next = shownSeries{name: s.name}
	byName := func(last shownSeries, name string) int { return strings.Compare(last.name, name) }
	if i, known := slices.BinarySearchFunc(f.series, s.name, byName); known {
		last := &f.series[i]
		next = shownSeries{name: last.name, to: last.to, named: last.named, counter: last.counter, published: last.published}
		if last.named {
			before = last.steps
		}
	}

	next.from = s.from
	if len(s.steps) > 0 || before != nil {
		next.steps = &shownSteps{all: s.steps}
	}
	return next, before
}

// assignSchemas gives series with the same buckets or quantiles one schema, which stays while it is used.
func (f *shownFamily) assignSchemas(metric *family, shown []shownSeries, stepNames [][]string) {
	before := map[string]*model.Schema{}
	for _, s := range f.schemas {
		before[s.key] = s.schema
	}

	f.schemas = nil
	used := map[string]*model.Schema{}
	for i := range shown {
		named := shown[i].named
		key := "unnamed"
		if named {
			key = strings.Join(stepNames[i], " ")
		}
		if used[key] == nil {
			if used[key] = before[key]; used[key] == nil {
				used[key] = sharedSchema(metric, named, stepNames[i])
			}
			f.schemas = append(f.schemas, keyedSchema{key, used[key]})
		}
		shown[i].schema = used[key]
	}
}

// maxSteps bounds the buckets or quantiles of a series, which are variables of one schema.
const maxSteps = 500

// namedSteps returns the buckets or quantiles that the target sent, and the names of their variables.
func (s *series) namedSteps(shape metricShape) (steps []position, names []string) {
	label := "le"
	if shape == shapeSummary {
		label = "quantile"
	}
	for _, entry := range s.steps {
		name := devices.StepVariable(label, entry.label)
		if _, back := devices.StepOf(name); back != entry.label || len(name) > 64 || model.CheckName(name) != nil {
			name = devices.StepVariable(label, strconv.FormatFloat(entry.bound, 'g', -1, 64))
		}
		if entry.label != "" && !slices.Contains(names, name) {
			steps = append(steps, entry.from)
			names = append(names, name)
		}
	}
	return steps, names
}

// readings appends the updates of a series in a scrape to a list, and advances its counter.
func (entry *shownSeries) readings(list []devices.Update, shape metricShape, values []measurement, now model.Time) []devices.Update {
	var steps shownSteps
	if entry.steps != nil {
		steps = *entry.steps
	}
	s := series{from: entry.from, steps: steps.all}
	s.load(shape, values, nil)
	at := s.time(now)
	if time.Duration(at-now) <= devices.MaxSampleAhead {
		entry.published = at
	}

	first := len(list)
	list = append(list, reading(seriesValue, s.value))
	switch shape {
	case shapeCounter:
		entry.counter = entry.counter.next(s.value, at)
		list = append(list, reading(seriesRate, entry.counter.rate))
	case shapeHistogram, shapeSummary:
		list = append(list, reading(histogramSum, s.sum))
		for i, q := range []float64{0.5, 0.9, 0.99} {
			list = append(list, reading(histogramP50+i, s.quantile(shape, q)))
		}
		entry.markAbsent(list[first:])
	}
	for _, from := range steps.named {
		list = append(list, devices.Update{Variable: len(list) - first, Value: model.Float64(from.in(values))})
	}
	for range steps.lost {
		list = append(list, devices.Update{Variable: len(list) - first, Quality: devices.QualityAbsent})
	}

	for i := first; i < len(list); i++ {
		list[i] = dated(list[i], at, now)
	}
	return list
}

// markAbsent marks a count or sum that the scrape lacks as absent, so that PromQL does not see NaN.
func (entry *shownSeries) markAbsent(updates []devices.Update) {
	if !entry.named {
		return
	}

	if entry.countless || entry.from.value == absent && updates[seriesValue].Value.IsNone() {
		updates[seriesValue] = devices.Update{Variable: seriesValue, Quality: devices.QualityAbsent}
	}
	if entry.from.sum == absent {
		updates[histogramSum] = devices.Update{Variable: histogramSum, Quality: devices.QualityAbsent}
	}
}
