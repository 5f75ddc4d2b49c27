package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/reporting/reports/document"
)

const (
	maxBars   = 12 // of a ranking
	maxCharts = 4  // of totals in different units
)

// chartsOf derives a report's charts from its tables, so that the two cannot differ.
func chartsOf(kind string, tables []*document.Table) []document.Chart {
	switch kind {
	case kindAvailability:
		return downtimeChart(tables[0])
	case kindAlerts:
		return overTime(tables[0], "Alerts raised", "raised")
	case kindQuery:
		return queryChart(tables[0])
	case kindConsumption:
		return consumptionCharts(tables)
	case kindUsage:
		return nil
	}
	return tableChart(tables[0])
}

// pivot turns one column of a table into a chart series for each distinct result of nameOf, and
// returns the periods too. It drops the series that lack a period or have no value.
func pivot(t *document.Table, column string, nameOf func(document.Row) string) (periods []string, all []document.Series) {
	index := map[string]int{}
	for _, row := range t.Rows {
		name := nameOf(row)
		i, known := index[name]
		if !known {
			i = len(all)
			index[name] = i
			all = append(all, document.Series{Name: name})
		}
		all[i].Points = append(all[i].Points, document.PointOf(cell(t, row, column), row.Inexact))
		if i == 0 {
			periods = append(periods, document.Text(cell(t, row, "period")))
		}
	}
	return periods, slices.DeleteFunc(all, func(s document.Series) bool {
		return len(s.Points) != len(periods) || !slices.ContainsFunc(s.Points, func(p document.Point) bool { return p.Value != nil })
	})
}

// overTime draws a column by period, in one chart per unit. The table must have one series per unit.
func overTime(t *document.Table, title, column string) (charts []document.Chart) {
	periods, byUnit := pivot(t, column, func(row document.Row) string { return document.Text(cell(t, row, "unit")) })
	for _, s := range byUnit[:min(len(byUnit), maxCharts)] {
		if len(periods) > 1 {
			charts = append(charts, document.Chart{
				Title: title, Form: document.Columns, Unit: s.Name, Categories: periods, Series: []document.Series{{Name: title, Points: s.Points}},
			})
		}
	}
	return charts
}

func consumptionCharts(tables []*document.Table) []document.Chart {
	each := tables[0]
	if i := slices.IndexFunc(tables, func(t *document.Table) bool { return t.Title == "Totals by period" }); i >= 0 {
		return overTime(tables[i], "Total consumption", "consumption")
	}
	if len(each.Rows) > 1 && cell(each, each.Rows[0], "period") != cell(each, each.Rows[1], "period") {
		return overTime(each, "Consumption", "consumption")
	}
	var charts []document.Chart // there is one step, so the counters of each unit are compared
	for _, first := range each.Rows {
		unit := document.Text(cell(each, first, "unit"))
		if len(charts) < maxCharts && !slices.ContainsFunc(charts, func(c document.Chart) bool { return c.Unit == unit }) {
			rows := slices.DeleteFunc(slices.Clone(each.Rows), func(row document.Row) bool { return cell(each, row, "unit") != cell(each, first, "unit") })
			charts = append(charts, ranking(each, rows, document.Chart{Title: "Consumption", Unit: unit}, 1, "consumption"))
		}
	}
	return slices.DeleteFunc(charts, func(c document.Chart) bool { return len(c.Categories) < 2 })
}

// ranking fills a chart with bars for the rows that have the largest sums of some columns. Each bar
// is named by the first cell of its row, and its values are divided by divisor.
func ranking(t *document.Table, rows []document.Row, c document.Chart, divisor float64, columns ...string) document.Chart {
	total := func(row document.Row) (sum float64) {
		for _, name := range columns {
			v, _ := document.Number(cell(t, row, name))
			sum += v
		}
		return sum
	}
	count := len(rows)
	rows = slices.DeleteFunc(slices.Clone(rows), func(row document.Row) bool { return total(row) <= 0 })
	slices.SortStableFunc(rows, func(a, b document.Row) int { return cmp.Compare(total(b), total(a)) })
	if rows = rows[:min(len(rows), maxBars)]; len(rows) < count {
		c.Title += fmt.Sprintf(", the largest %d of %d", len(rows), count)
	}

	for _, row := range rows {
		c.Categories = append(c.Categories, document.Text(row.Cells[0]))
	}
	for _, name := range columns {
		s := document.Series{Name: name}
		for _, row := range rows {
			p := document.PointOf(cell(t, row, name), row.Inexact && len(columns) == 1)
			s.Points = append(s.Points, p)
			if p.Value != nil {
				*p.Value /= divisor
			}
		}
		c.Series = append(c.Series, s)
	}
	c.Form = document.Bars
	return c
}

func downtimeChart(t *document.Table) []document.Chart {
	affected := slices.DeleteFunc(slices.Clone(t.Rows), func(row document.Row) bool {
		down, _ := document.Number(cell(t, row, "down"))
		unknown, _ := document.Number(cell(t, row, "unknown"))
		return down+unknown == 0
	})
	c := ranking(t, affected, document.Chart{Title: "Time not available", Unit: "hours"}, time.Hour.Seconds(), "down", "unknown")
	if len(c.Categories) == 0 {
		return nil
	}
	c.Series[0].Name, c.Series[1].Name = "Down", "Unknown"
	return []document.Chart{c}
}

func queryChart(t *document.Table) []document.Chart {
	var distinct []int // the labels that tell the series apart
	for j, c := range t.Columns {
		if c.Name == "period" && j+1 < len(t.Columns) && t.Columns[j+1].Numeric {
			break
		}
		if slices.ContainsFunc(t.Rows, func(row document.Row) bool { return row.Cells[j] != t.Rows[0].Cells[j] }) {
			distinct = append(distinct, j)
		}
	}

	periods, all := pivot(t, "value", func(row document.Row) string {
		var parts []string
		for _, j := range distinct {
			parts = append(parts, document.Text(row.Cells[j]))
		}
		return cmp.Or(strings.Join(parts, ", "), "value")
	})
	if len(periods) < 2 || len(all) == 0 {
		return nil
	}
	c := document.Chart{Title: "Value by period", Form: document.Lines, Categories: periods, Series: all[:min(len(all), document.MaxSeries)]}
	if len(c.Series) < len(all) {
		c.Title += fmt.Sprintf(", the first %d of %d series", len(c.Series), len(all))
	}
	return []document.Chart{c}
}

// tableChart compares the rows of a table by its first column of values, if none is negative.
func tableChart(t *document.Table) []document.Chart {
	j := slices.IndexFunc(t.Columns, func(c document.Column) bool { return c.Numeric && c.Name != "count" })
	if j < 0 || j > 2 {
		return nil
	}
	if second := t.Columns[1].Name; second != "node" && second != "count" { // with several keys, the first does not name a row
		return nil
	}
	rows := slices.Clone(t.Rows)
	for i, row := range rows {
		v, _ := document.Number(row.Cells[j])
		if _, isDuration := row.Cells[j].(time.Duration); v < 0 || isDuration {
			return nil
		}
		rows[i].Inexact = row.Flagged
	}
	if c := ranking(t, rows, document.Chart{Title: t.Columns[j].Name, Unit: t.Columns[j].Unit}, 1, t.Columns[j].Name); len(c.Categories) > 1 {
		return []document.Chart{c}
	}
	return nil
}
