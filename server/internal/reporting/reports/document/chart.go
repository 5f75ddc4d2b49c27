package document

import (
	"math"
	"slices"
)

// Forms of a chart.
const (
	Columns = "columns" // one series, with a column for each category
	Lines   = "lines"   // a line for each series
	Bars    = "bars"    // a horizontal bar for each category, in which the series are stacked
)

// MaxSeries is how many series a chart can tell apart.
const MaxSeries = 6

// Chart shows some of the numbers of a document's tables.
type Chart struct {
	Title      string   `json:"title"`
	Form       string   `json:"form"`
	Unit       string   `json:"unit,omitempty"`
	Categories []string `json:"categories"`
	Series     []Series `json:"series"`
	// Marks, from left to right, are drawn in HTML and PDF, except among Bars.
	Marks []Mark `json:"-"`
}

// Mark is a named moment in a chart over time.
type Mark struct {
	Name string
	At   float64 // in categories, from the beginning of the first
}

// Series has a point for each category of its chart.
type Series struct {
	Name   string  `json:"name"`
	Points []Point `json:"points"`
}

// Point is one number of a chart. One without a value is drawn as a gap, never as zero.
type Point struct {
	Value   *float64 `json:"value,omitempty"`
	Inexact bool     `json:"inexact,omitempty"`
}

// PointOf makes a point of a cell.
func PointOf(cell any, inexact bool) Point {
	if v, ok := Number(cell); ok {
		return Point{&v, inexact}
	}
	return Point{}
}

// Heading is the chart's title with its unit.
func (c Chart) Heading() string { return Column{Name: c.Title, Unit: c.Unit}.Heading() }

func (c Chart) renamed(name func(string) string) Chart {
	c.Categories = slices.Clone(c.Categories)
	c.Series = slices.Clone(c.Series)
	for i := range c.Categories {
		c.Categories[i] = name(c.Categories[i])
	}
	for i := range c.Series {
		c.Series[i].Name = name(c.Series[i].Name)
	}
	return c
}

// withLabels returns the charts with labels in the place of paths.
func (d *Document) withLabels() (charts []Chart) {
	for _, c := range d.Charts {
		charts = append(charts, c.renamed(d.Labelled))
	}
	return charts
}

// ticks returns round numbers for an axis that includes zero and all values.
func (c Chart) ticks() (ticks []float64) {
	low, high := 0.0, 0.0
	for i := range c.Categories {
		stacked := 0.0
		for _, s := range c.Series {
			if v := s.Points[i].Value; v != nil {
				low = min(low, *v)
				high = max(high, *v)
				stacked += *v
				if c.Form == Bars {
					high = max(high, stacked)
				}
			}
		}
	}
	if high-low < 1e-300 {
		return []float64{0, 1}
	}
	if max(high, -low) > 1e300 { // rounding up would overflow
		return []float64{low, high}
	}

	step := math.Pow(10, math.Floor(math.Log10((high-low)/5)))
	for _, factor := range []float64{1, 2, 5, 10} {
		if (high-low)/(step*factor) <= 5 || factor == 10 {
			step *= factor
			break
		}
	}
	for n := math.Floor(low / step); n <= math.Ceil(high/step); n++ {
		ticks = append(ticks, n*step)
	}
	return ticks
}
