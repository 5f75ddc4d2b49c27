package document

import (
	"fmt"

	"github.com/xuri/excelize/v2"
)

const (
	chartSheet = "Charts"
	chartRows  = 20 // that a chart covers
)

// charts adds a sheet with the charts, each above its numbers. Inexact numbers form a series of their
// own, so that they have another colour and the legend names them.
func (b workbook) charts(charts []Chart) error {
	if len(charts) == 0 {
		return nil
	}
	t := &Table{Title: chartSheet, Columns: make([]Column, MaxSeries+1)}
	drawn := []*excelize.Chart{}
	tops := []int{}
	t.Columns[0].Name = chartSheet
	font := excelize.Font{Color: "404040"}
	for _, c := range charts {
		top := len(t.Rows) + chartRows + 2 // rows count from 1, and the first has the headings
		series := c.Series
		if c.Form != Lines && len(series) == 1 {
			series = splitInexact(series[0])
		}
		chart := &excelize.Chart{
			Type:  map[string]excelize.ChartType{Columns: excelize.ColStacked, Lines: excelize.Line, Bars: excelize.BarStacked}[c.Form],
			Title: excelize.ChartTitle{Paragraph: []excelize.RichTextRun{{Text: printable(c.Heading())}}}, ShowBlanksAs: "gap", VaryColors: new(false),
			Dimension: excelize.ChartDimension{Width: 860, Height: 360}, Legend: excelize.ChartLegend{Position: "bottom"},
			XAxis: excelize.ChartAxis{ReverseOrder: c.Form == Bars, Font: font}, YAxis: excelize.ChartAxis{MajorGridLines: true, Font: font, NumFmt: excelize.ChartNumFmt{CustomNumFmt: "General"}},
		}
		for range chartRows + len(c.Categories) + 2 {
			t.Add(false, make([]any, len(t.Columns))...)
		}
		for i, name := range c.Categories {
			t.Rows[top-1+i].Cells[0] = shortened(name)
		}
		t.Rows[top-2].Cells[0] = c.Heading()
		for j, s := range series {
			t.Rows[top-2].Cells[j+1] = shortened(s.Name)
			for i, p := range s.Points {
				if p.Value != nil {
					t.Rows[top-1+i].Cells[j+1] = *p.Value
				}
			}
			fill := excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{palette[j].String()}}
			span := func(column int) string {
				return fmt.Sprintf("%s!$%c$%d:$%[2]c$%[4]d", chartSheet, 'A'+column, top+1, top+len(c.Categories))
			}
			chart.Series = append(chart.Series, excelize.ChartSeries{
				Name: fmt.Sprintf("%s!$%c$%d", chartSheet, 'B'+j, top), Categories: span(0), Values: span(j + 1),
				Marker: excelize.ChartMarker{Symbol: "circle", Size: 4, Fill: fill}, Line: excelize.LineOptions{Fill: fill, Width: 1.5},
				Fill: fill,
			})
		}
		drawn = append(drawn, chart)
		tops = append(tops, top)
	}
	return b.sheet(t, func() error {
		for i, chart := range drawn {
			if err := b.AddChart(chartSheet, fmt.Sprint("A", tops[i]-chartRows), chart); err != nil {
				return err
			}
		}
		return nil
	})
}

func splitInexact(s Series) []Series {
	both := []Series{{s.Name, make([]Point, len(s.Points))}, {inexactLegend, make([]Point, len(s.Points))}}
	used := 1
	for i, p := range s.Points {
		if p.Inexact {
			both[1].Points[i], used = p, 2
		} else {
			both[0].Points[i] = p
		}
	}
	return both[:used]
}

func (b workbook) logo(sheet string, l *Logo) error {
	if l == nil {
		return nil
	}
	width, _ := l.fit(200, 60)
	scale := width / float64(l.width)
	return b.AddPictureFromBytes(sheet, "C1", &excelize.Picture{
		Extension: ".png", File: l.png, Format: &excelize.GraphicOptions{AltText: "Logo", Positioning: "oneCell", ScaleX: scale, ScaleY: scale, OffsetX: 8, OffsetY: 4},
	})
}
