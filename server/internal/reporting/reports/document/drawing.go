package document

import (
	"fmt"
	"math"
	"slices"
)

// The layout of a chart, in millimetres of a PDF page. HTML scales the same drawing.
const (
	chartWidth  = pageWidth - 2*padding
	plotHeight  = 44.0
	barPitch    = 5.4
	chartText   = 2.7  // the size of its letters
	letterWidth = 1.55 // the average, with a safety margin
	nameLetters = 58   // of a category beside a bar, or of a series in the legend
)

const inexactLegend = "Estimated or incomplete"

var (
	palette      = [MaxSeries]colour{{62, 108, 168}, {217, 140, 30}, {52, 142, 104}, {158, 78, 150}, {196, 72, 62}, {96, 104, 116}}
	pale, orange = colour{253, 228, 178}, colour{180, 105, 0}
	grey         = colour{236, 238, 241}
)

// String is the colour as CSS writes it.
func (c colour) String() string { return fmt.Sprintf("#%02x%02x%02x", c[0], c[1], c[2]) }

// shape is a box, a line from (X, Y) to the opposite corner of its box, or a text at (X, Y).
type shape struct {
	Kind                string
	X, Y, Width, Height float64
	Colour              colour
	Inexact             bool // a box has a dashed outline, so that it also stands out without colours
	Text, Anchor        string
}

// drawing is a chart as shapes, which HTML and PDF both draw.
type drawing struct {
	Width, Height float64
	Shapes        []shape
	legend        []shape
}

func (d *drawing) box(x, y, width, height float64, c colour, inexact bool) {
	if inexact {
		c = pale
	}
	d.Shapes = append(d.Shapes, shape{Kind: "box", X: x, Y: y, Width: width, Height: height, Colour: c, Inexact: inexact})
}

func (d *drawing) text(x, y float64, anchor, text string) {
	d.Shapes = append(d.Shapes, shape{Kind: "text", X: x, Y: y, Colour: muted, Text: text, Anchor: anchor})
}

func (d *drawing) addToLegend(name string, c colour, inexact bool) {
	if entry := (shape{Text: shortened(name), Colour: c, Inexact: inexact}); !slices.Contains(d.legend, entry) {
		d.legend = append(d.legend, entry)
	}
}

// textWidth returns the width of a text in average letters. East Asian characters count twice.
func textWidth(text string) (count float64) {
	for _, r := range text {
		count++
		if r >= 0x2e80 {
			count++
		}
	}
	return count
}

// shortened cuts the middle out of a long name, since names often differ only at their ends.
func shortened(name string) string {
	name = printable(name)
	runes := []rune(name)
	for keep := nameLetters / 2; textWidth(name) > nameLetters; keep-- {
		if 2*keep < len(runes) {
			name = string(runes[:keep]) + "…" + string(runes[len(runes)-keep:])
		}
	}
	return name
}

func (c Chart) draw() *drawing {
	d := &drawing{Width: chartWidth}
	if c.Form == Bars {
		c.drawBars(d)
	} else {
		c.drawOverTime(d)
	}
	x := chartWidth
	for _, entry := range d.legend {
		width := textWidth(entry.Text)*letterWidth + 10
		if x+width > chartWidth {
			x, d.Height = 0.5, d.Height+4.5
		}
		d.box(x, d.Height-3.4, 2.8, 2.8, entry.Colour, entry.Inexact)
		d.text(x+4, d.Height-1, "start", entry.Text)
		x += width
	}
	return d
}

// drawBars draws a chart of the form Bars.
func (c Chart) drawBars(d *drawing) {
	ticks := c.ticks()
	left := 0.0
	bottom := barPitch * float64(len(c.Categories))
	for _, name := range c.Categories {
		left = max(left, textWidth(shortened(name))*letterWidth+3)
	}
	scale := (chartWidth - left - 8) / ticks[len(ticks)-1]
	for _, tick := range ticks {
		d.box(left+tick*scale, 0, 0.15, bottom, rule, false)
		d.text(left+tick*scale, bottom+3.5, "middle", grouped(tick, 0))
	}

	for i, name := range c.Categories {
		x, y := left, barPitch*float64(i)
		d.text(left-2, y+3.6, "end", shortened(name))
		for j, s := range c.Series {
			if p := s.Points[i]; p.Value != nil && *p.Value > 0 {
				d.box(x, y+1, *p.Value*scale, barPitch-2, palette[j], p.Inexact)
				if p.Inexact {
					d.addToLegend(inexactLegend, pale, true)
				} else if len(c.Series) > 1 {
					d.addToLegend(s.Name, palette[j], false)
				}
				x += *p.Value * scale
			}
		}
	}
	d.Height = bottom + 5.5
}

// drawOverTime draws a chart of the form Columns or Lines.
func (c Chart) drawOverTime(d *drawing) {
	top := 2.0
	if len(c.Marks) > 0 {
		top += 3 // for their names; any more, and only one chart would fit on the first page
	}
	ticks := c.ticks()
	left := 0.0
	widest := 0.0
	low, high := ticks[0], ticks[len(ticks)-1]
	y := func(v float64) float64 { return top + (high/2-v/2)/(high/2-low/2)*plotHeight } // halves do not overflow
	for _, tick := range ticks {
		left = max(left, textWidth(grouped(tick, 0))*letterWidth+3)
	}

	for _, name := range c.Categories {
		widest = max(widest, textWidth(name)*letterWidth+4)
	}
	pitch := (chartWidth - left) / float64(len(c.Categories))
	x := func(i int) float64 { return left + (float64(i)+0.5)*pitch }
	for i, name := range c.Categories {
		if !slices.ContainsFunc(c.Series, func(s Series) bool { return s.Points[i].Value != nil }) {
			d.box(x(i)-pitch/2, top, pitch, plotHeight, grey, false)
			d.addToLegend("No data", grey, false)
		}
		if i%int(math.Ceil(widest/pitch)) == 0 && x(i)+widest/2 <= chartWidth+2 {
			d.text(max(x(i), widest/2-2), top+plotHeight+4, "middle", name)
		}
	}

	for _, tick := range ticks {
		d.box(left, y(tick), chartWidth-left, 0.15, rule, false)
		d.text(left-2, y(tick)+1, "end", grouped(tick, 0))
	}
	for j, s := range c.Series {
		if len(c.Series) > 1 {
			d.addToLegend(s.Name, palette[j], false)
		}
		for i, p := range s.Points {
			if p.Value == nil {
				continue
			}
			if p.Inexact {
				d.addToLegend(inexactLegend, pale, true)
			}
			if width := min(pitch*0.72, 22); c.Form == Columns {
				d.box(x(i)-width/2, min(y(*p.Value), y(0)), width, max(math.Abs(y(*p.Value)-y(0)), 0.3), palette[j], p.Inexact)
				continue
			}
			if i+1 < len(s.Points) && s.Points[i+1].Value != nil {
				rise := y(*s.Points[i+1].Value) - y(*p.Value)
				d.Shapes = append(d.Shapes, shape{Kind: "line", X: x(i), Y: y(*p.Value), Width: pitch, Height: rise, Colour: palette[j]})
			}
			size := min(max(pitch/2, 0.5), 1.3)
			d.box(x(i)-size/2, y(*p.Value)-size/2, size, size, palette[j], p.Inexact)
		}
	}
	c.drawMarks(d, left, top, pitch)
	d.Height = top + plotHeight + 6
}

// drawMarks ends each name at its line, or further left if the next name is in the way.
func (c Chart) drawMarks(d *drawing, left, top, pitch float64) {
	free := chartWidth
	for _, mark := range slices.Backward(c.Marks) {
		x := left + mark.At*pitch
		d.box(x-0.15, top, 0.3, plotHeight, muted, false)

		width := textWidth(mark.Name) * letterWidth
		end := max(min(x+1, free), width)
		d.text(end, top-3, "end", mark.Name)
		d.Shapes = append(d.Shapes, shape{Kind: "line", X: x, Y: top, Width: end - 1 - x, Height: -2.3, Colour: muted})
		free = end - width - 2
	}
}
