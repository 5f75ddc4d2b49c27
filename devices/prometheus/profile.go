package prometheus

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
)

// Keys that this driver adds to profiles.
type (
	pointKeys struct {
		Metric   string            `profile:"metric,required"`
		Labels   map[string]string `profile:"labels"`   // labels that a series must have
		Label    string            `profile:"label"`    // use the value of this label instead of the sample's number
		Quantile float64           `profile:"quantile"` // quantile of a histogram or summary; NaN for none
		Field    string            `profile:"field"`    // sum or count of a histogram or a summary
		Sum      bool              `profile:"sum"`      // sum all matching series; otherwise exactly one must match
		Highest  bool              `profile:"highest"`  // take the highest of all matching series
		Active   bool              `profile:"active"`   // only series whose number is not 0 match, as in a state set
		Formerly []string          `profile:"formerly"` // older names of the metric
		Optional bool              `profile:"optional"` // without a series the point is not supported, rather than not read
		Compute  string            `profile:"compute"`  // expression of value and the points before it
	}
	tableKeys struct {
		By     []string          `profile:"by,required"` // labels whose values name a row
		Where  map[string]string `profile:"where"`       // patterns that a series' labels must all match
		Unless map[string]string `profile:"unless"`      // patterns that they must not match

		ShownIf   map[string]string `profile:"shown_if"`   // texts that columns must have, or have had lately
		ShownWhen string            `profile:"shown_when"` // expression of the columns that must hold, or have held lately
		Replace   map[string]string `profile:"replace"`    // texts to replace in the names of rows
		Formerly  map[string]string `profile:"formerly"`   // older names of the labels in by, where and unless
	}
)

// plan is the driver's parsed data for a profile.
type plan struct {
	points []*point
	tables []tablePlan
	utf8   bool // it uses names outside the classic character set

	keepSeries bool // its devices keep their series, whatever their setting
}

type tablePlan struct {
	name, title, label string
	by                 []string
	where, unless      labelPatterns
	formerly           map[string]string
	schema             *model.Schema
	columns            []*point
	shownIf            map[int]string // by column
	shownWhen          *condition.OnValue
	replacer           *strings.Replacer // nil without replace
}

type point struct {
	*profiles.Point
	keys    pointKeys
	formula *formula // nil without compute
}

// Check reads the keys of Prometheus in a profile.
func Check(p *profiles.Profile) {
	var options struct {
		KeepSeries bool `profile:"keep_series"`
	}
	p.Options.Decode(&options)
	l := &plan{keepSeries: options.KeepSeries}
	for i := range p.Points {
		l.points = append(l.points, checkPoint(&p.Points[i]))
	}
	checkFormulas(l.points)
	for i := range p.Tables {
		t := &p.Tables[i]
		var k tableKeys
		if t.Source.Decode(&k) && len(k.By) == 0 {
			t.Source.Fault("by", "name the labels that tell rows apart", "it names no label")
		}
		made := tablePlan{name: t.Name, title: t.Title, label: t.Label, by: k.By, formerly: k.Formerly}
		for j := range t.Columns {
			made.columns = append(made.columns, checkPoint(&t.Columns[j]))
		}
		checkFormulas(made.columns)
		made.where = checkPatterns(&t.Source, "where", k.Where)
		made.unless = checkPatterns(&t.Source, "unless", k.Unless)
		made.shownIf = checkShownIf(t, k.ShownIf)
		made.shownWhen = checkShownWhen(t, k.ShownWhen)
		made.replacer = replacerOf(k.Replace)
		l.tables = append(l.tables, made)
		l.utf8 = l.utf8 || slices.ContainsFunc(k.By, needsUTF8) || slices.ContainsFunc(made.columns, (*point).needsUTF8)
	}
	l.utf8 = l.utf8 || slices.ContainsFunc(l.points, (*point).needsUTF8)
	for i := range p.Tables {
		l.tables[i].schema = p.Tables[i].Schema(Kind)
	}
	p.Driver = l
}

func checkPoint(p *profiles.Point) *point {
	made := &point{Point: p, keys: pointKeys{Quantile: math.NaN()}}
	if !p.Source.Decode(&made.keys) {
		return made
	}
	k := &made.keys
	if p.Type == model.TypeNone {
		p.Type = model.TypeFloat64
		if k.Label != "" {
			p.Type = model.TypeString
		}
	}
	switch {
	case p.Writable:
		p.Source.Fault("writable", "leave it out", "metrics cannot be written")
	case k.Label != "" && p.Type != model.TypeString:
		p.Source.Fault("label", "leave type out", "a label is a string")
	case k.Sum && k.Highest:
		p.Source.Fault("highest", "leave one of them out", "it has both sum and highest")
	case k.Quantile < 0 || k.Quantile > 1:
		p.Source.Fault("quantile", "write a number from 0 to 1, like 0.99", "%v is not a quantile", k.Quantile)
	case k.Field != "" && k.Field != "sum" && k.Field != "count":
		p.Source.Fault("field", "write sum or count", "there is no field %.40q", k.Field)
	}
	return made
}

func (p *point) needsUTF8() bool {
	return slices.ContainsFunc(append(slices.Collect(maps.Keys(p.keys.Labels)), p.keys.Metric, p.keys.Label), needsUTF8)
}

// profiled is the view of a profile.
type profiled struct {
	plan   *plan
	rows   []*shownRows
	before counterReadings

	optional bool // all points are optional, because the profile was detected and not chosen
}

func newProfiled(p *plan) *profiled {
	v := &profiled{plan: p, before: counterReadings{}}
	for i := range p.tables {
		v.rows = append(v.rows, &shownRows{Rows: devices.Rows{Segment: p.tables[i].name, Label: p.tables[i].title}})
	}
	return v
}

func (v *profiled) publishScrape(ctx context.Context, publish devices.Publisher, all *scraped, now model.Time) ([]devices.Update, int, error) {
	r := round{all: all, before: v.before, after: counterReadings{}, now: now, optional: v.optional}
	var own []devices.Update
	for i, p := range v.plan.points {
		own = append(own, r.reading(p, p.matchingSeries(all), variablesOwn+i, p.Name, own))
	}
	for i := range v.plan.tables {
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		if err := r.table(publish, &v.plan.tables[i], v.rows[i]); err != nil {
			return nil, 0, err
		}
	}
	v.before = r.after
	return own, r.leftOut, nil
}

// round is one scrape while it is turned into a profile's readings.
type round struct {
	all           *scraped
	before, after counterReadings
	now           model.Time
	leftOut       int
	optional      bool
}

// match is a series that fits a point.
type match struct {
	*series
	shape metricShape
}

// matchingSeries returns the series of the point's metric that have all its labels. As in PromQL, a
// missing label equals an empty one.
func (p *point) matchingSeries(all *scraped) []match {
	var found []match
	f := all.find(p.keys.Metric)
	for _, name := range p.keys.Formerly {
		if len(f.series) == 0 {
			f = all.find(name)
		}
	}
	for _, s := range f.series {
		fits := !p.keys.Active || s.value != 0
		for name, want := range p.keys.Labels {
			got, _ := s.label(name)
			fits = fits && got == want
		}
		if fits {
			found = append(found, match{s, f.shape})
		}
	}
	return found
}

var qualityMissing = model.Quality{Level: model.Bad, Reason: model.ReasonNotRead}

// reading computes a point's value from the series that match it. The point has no value if none matches,
// or if several do and it has neither sum nor highest. A sum has the timestamp of its oldest part.
func (r *round) reading(p *point, found []match, variable int, name string, earlier []devices.Update) devices.Update {
	u := devices.Update{Variable: variable, Source: r.now, Quality: qualityMissing}
	if len(found) == 0 && (p.keys.Optional || r.optional) {
		u.Quality = devices.QualityAbsent
	}
	ambiguous := len(found) > 1 && !p.keys.Sum && !p.keys.Highest
	if len(found) == 0 || ambiguous {
		return u
	}
	number, at := 0.0, found[0].time(r.now)
	for i, m := range found {
		part := p.number(m)
		if p.Rate { // compute the rate per series: one that appears or resets would make the sum jump
			part = r.after.rate(r.before, name+"\x00"+m.name, part, m.time(r.now))
		}
		if p.keys.Highest && i > 0 {
			number, part = 0, max(number, part)
		}
		number, at = number+part, min(at, m.time(r.now))
	}
	number, operands := p.computed(number, earlier, r.now)
	var err error
	switch text, labelled := found[0].label(p.keys.Label); {
	case labelled && (text != "" || !p.keys.Optional):
		u.Value = model.String(text)
		u.Quality = model.QualityGood
	case p.keys.Label != "" && p.keys.Optional:
		u.Quality = devices.QualityAbsent
	case p.keys.Label != "":
	case math.IsNaN(number) && operands != model.QualityGood:
		u.Quality = operands
	case math.IsNaN(number):
		u.Quality = model.QualityNotRead
	default:
		if u.Value, u.Quality, err = p.Convert(number); err != nil {
			u.Value = model.Value{}
			u.Quality = model.Quality{Level: model.Bad, Reason: model.ReasonRange}
		}
		u.Quality = u.Quality.Worse(operands)
	}
	return dated(u, at, r.now)
}

// number returns the value of a series that a point selects.
func (p *point) number(m match) float64 {
	switch {
	case !math.IsNaN(p.keys.Quantile):
		return m.quantile(m.shape, p.keys.Quantile)
	case p.keys.Field == "sum" && m.shape >= shapeHistogram:
		return m.sum
	}
	return m.value
}

// table publishes one row for each combination of label values in the series of its columns.
func (r *round) table(publish devices.Publisher, t *tablePlan, placed *shownRows) error {
	if err := placed.begin(publish, t, r.now); err != nil {
		return err
	}

	cells := map[string][][]match{}
	for c, p := range t.columns {
		for _, m := range p.matchingSeries(r.all) {
			name, ok := t.rowOf(m.series)
			if !ok || !t.shows(m.series) {
				continue
			}
			if cells[name] == nil {
				if len(cells) >= MaxSeries {
					r.leftOut++
					continue
				}
				cells[name] = make([][]match, len(t.columns))
			}
			cells[name][c] = append(cells[name][c], m)
		}
	}
	var rows []devices.Row
	var readings [][]devices.Update
	for _, name := range slices.Sorted(maps.Keys(cells)) {
		row := devices.Row{Name: name, Schema: t.schema}
		list := make([]devices.Update, len(t.columns))
		for c, p := range t.columns {
			list[c] = r.reading(p, cells[name][c], c, t.name+"\x00"+name+"\x00"+p.Name, list)
			if p.Name == t.label && list[c].Value.Type() == model.TypeString {
				row.Label = list[c].Value.Text()
			}
		}
		if placed.shows(t, row, list, r.now) {
			rows = append(rows, row)
			readings = append(readings, list)
		}
	}
	to, err := placed.Place(publish, rows)
	if err != nil {
		return err
	}
	for i := range to {
		to[i].Publish(readings[i])
	}
	return nil
}

// labelOf returns a label of a series, by its present or its former name.
func (t *tablePlan) labelOf(s *series, name string) (value string, there bool) {
	value, there = s.label(name)
	if former := t.formerly[name]; !there && former != "" {
		return s.label(former)
	}
	return value, there
}

// rowOf is the name of the row that a series belongs to.
func (t *tablePlan) rowOf(s *series) (string, bool) {
	values := make([]string, len(t.by))
	for i, label := range t.by {
		value, there := t.labelOf(s, label)
		if !there {
			return "", false
		}
		values[i] = value
	}
	name := strings.Join(values, ",")
	if t.replacer != nil {
		name = t.replacer.Replace(name)
	}
	return name, true
}

func replacerOf(texts map[string]string) *strings.Replacer {
	if len(texts) == 0 {
		return nil
	}
	var pairs []string
	for _, old := range slices.Sorted(maps.Keys(texts)) {
		pairs = append(pairs, old, texts[old])
	}
	return strings.NewReplacer(pairs...)
}
