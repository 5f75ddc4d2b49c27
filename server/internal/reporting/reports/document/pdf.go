package document

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"codeberg.org/go-pdf/fpdf"
	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/sfnt"
	"golang.org/x/text/unicode/norm"
)

// The layout of a landscape A4 page, in millimetres.
const (
	margin    = 14.0
	pageWidth = 297 - 2*margin
	pageEnd   = 210 - 18.0
	rowLine   = 4.0 // the height of a line in a table
	padding   = 1.8
	barWidth  = 26.0
	maxColumn = 85.0
)

const (
	tableSize   = 8.5 // points
	pathSize    = 6.5
	placeholder = '□'
)

type colour [3]int

var (
	ink   = colour{27, 31, 36}
	muted = colour{90, 100, 112}
	rule  = colour{222, 226, 230}
	amber = colour{255, 245, 224}
	blue  = colour{120, 145, 175}
)

// printer draws from the top of a page to its bottom. The embedded fonts cover Latin, Greek and
// Cyrillic. Any other character is drawn as a box, and recorded in covered as false.
type printer struct {
	*fpdf.Fpdf
	glyphs  *sfnt.Font
	covered map[rune]bool
	y       float64
	inset   float64 // what the logo takes of the width of a paragraph
}

func (d *Document) pdf() ([]byte, error) {
	glyphs, err := sfnt.Parse(goregular.TTF)
	if err != nil {
		return nil, err
	}
	p := &printer{Fpdf: fpdf.New("L", "mm", "A4", ""), glyphs: glyphs, covered: map[rune]bool{}}
	d = p.prepare(d)
	// The library writes into the bytes of a font while it makes a subset.
	p.AddUTF8FontFromBytes("go", "", slices.Clone(goregular.TTF))
	p.AddUTF8FontFromBytes("go", "B", slices.Clone(gobold.TTF))
	p.SetTitle(p.drawable(d.Title), true)
	p.SetAutoPageBreak(false, 0)
	p.SetFooterFunc(func() {
		footer := fmt.Sprint("Page ", p.PageNo())
		if len(d.Problems()) > 0 {
			footer = "Incomplete: see page 1 · " + footer
		}
		p.font("", 7.5, muted)
		p.Text(margin, pageEnd+9, p.drawable(d.Origin))
		p.Text(margin+pageWidth-p.GetStringWidth(footer), pageEnd+9, footer)
	})
	p.newPage()
	p.heading(d)
	for _, c := range d.Charts {
		p.chart(c)
	}

	for _, t := range d.Tables {
		p.table(t)
	}
	p.y += 4
	for _, note := range d.Notes {
		p.paragraph(note, "", 8, muted, false)
	}
	var out bytes.Buffer
	err = p.Output(&out)
	return out.Bytes(), err
}

// prepare returns the document as it is drawn. A label that the font cannot draw is replaced by its
// path.
func (p *printer) prepare(d *Document) *Document {
	replaced := false
	shown := d.readable(func(label string) bool {
		usable := !strings.ContainsRune(p.drawable(label), placeholder)
		replaced = replaced || !usable
		return usable
	})
	clear(p.covered)
	if replaced {
		shown.Notes = append(shown.Notes, "A path stands for each label in a script that this PDF cannot show. HTML and xlsx have all labels.")
	}
	known := len(shown.Warnings)
	p.warnOfBoxes(shown)
	d.Warnings = append(d.Warnings, shown.Warnings[known:]...)
	return shown
}

// warnOfBoxes warns if the font lacks any character of the document. It runs before anything is
// drawn, since the warning is on the first page.
func (p *printer) warnOfBoxes(d *Document) {
	p.drawable(d.Title + d.Subtitle + d.Origin)
	for _, text := range append(d.Problems(), d.Notes...) {
		p.drawable(text)
	}
	for _, f := range d.Figures {
		p.drawable(f.Label + f.Value)
	}
	for _, t := range d.Tables {
		p.drawable(t.Title)
		for i, c := range t.Columns {
			p.drawable(c.Heading())
			for _, row := range t.Rows {
				name, _ := row.Cells[i].(labelledPath)
				p.drawable(Text(row.Cells[i]) + name.path)
			}
		}
	}

	var lacking []string
	for _, r := range slices.Sorted(maps.Keys(p.covered)) {
		if !p.covered[r] {
			lacking = append(lacking, fmt.Sprintf("%U", r))
		}
	}
	if len(lacking) > 0 {
		d.Warn("The PDF's font lacks some characters, which are drawn as %c (%s). HTML, xlsx and CSV have the full text.", placeholder, Some(lacking))
	}
}

// Some joins the first few of a list, and says how many follow.
func Some(names []string) string {
	const listed = 5
	if len(names) <= listed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:listed], ", "), len(names)-listed)
}

// drawable replaces the characters that the font lacks with the placeholder.
func (p *printer) drawable(text string) string {
	return strings.Map(func(r rune) rune {
		if _, known := p.covered[r]; !known {
			index, err := p.glyphs.GlyphIndex(nil, r)
			p.covered[r] = err == nil && index != 0
		}
		if !p.covered[r] {
			return placeholder
		}
		return r
	}, norm.NFC.String(printable(text)))
}

func (p *printer) font(style string, size float64, c colour) {
	p.SetFont("go", style, size)
	p.SetTextColor(c[0], c[1], c[2])
}

func (p *printer) box(x, y, width, height float64, c colour) {
	p.SetFillColor(c[0], c[1], c[2])
	p.Rect(x, y, width, height, "F")
}

func (p *printer) newPage() {
	p.AddPage()
	p.y = margin
}

// reserve starts a new page if the rest of this one is too short, and reports whether it did.
func (p *printer) reserve(height float64) bool {
	full := p.y+height > pageEnd
	if full {
		p.newPage()
	}
	return full
}

// wrap breaks a text into lines, after a space or a slash where it can.
func (p *printer) wrap(text string, width float64) (lines []string) {
	rest := []rune(p.drawable(text))
	for len(rest) > 0 {
		fits, lastBreak := 0, 0
		for used := 0.0; fits < len(rest); fits++ {
			used += p.GetStringWidth(string(rest[fits]))
			if used > width+0.01 && fits > 0 {
				break
			}
			if rest[fits] == ' ' || rest[fits] == '/' {
				lastBreak = fits + 1
			}
		}
		if fits < len(rest) && lastBreak > 1 {
			fits = lastBreak
		}
		lines = append(lines, strings.TrimSpace(string(rest[:fits])))
		rest = rest[fits:]
	}
	return lines
}

func (p *printer) paragraph(text, style string, size float64, c colour, shaded bool) {
	p.font(style, size, c)
	height := size * 0.55
	for _, line := range p.wrap(text, pageWidth-2*padding-p.inset) {
		p.reserve(height)
		if shaded {
			p.box(margin, p.y, pageWidth, height+1, amber)
		}
		p.Text(margin+padding, p.y+height*0.8, line)
		p.y += height
	}
}

func (p *printer) heading(d *Document) {
	var height float64
	p.inset, height = p.logo(d.Logo)
	p.paragraph(d.Title, "B", 19, ink, false)
	p.paragraph(d.Subtitle, "", 10, muted, false)
	p.inset, p.y = 0, max(p.y, margin+height)
	if problems := d.Problems(); len(problems) > 0 {
		p.y += 3
		p.paragraph("Incomplete", "B", 9.5, ink, true)
		for _, problem := range problems {
			p.paragraph(problem, "", 9, ink, true)
		}
	}

	x := margin + pageWidth
	for _, f := range d.Figures {
		label := p.drawable(f.Label)
		value := p.drawable(f.Value)
		p.font("B", 15, ink)
		width := p.GetStringWidth(value)
		p.font("", 8.5, muted)
		if width = max(width, p.GetStringWidth(label)); x+width > margin+pageWidth {
			p.reserve(17)
			x, p.y = margin+padding, p.y+17
		}
		p.Text(x, p.y-8.5, label)
		p.font("B", 15, ink)
		p.Text(x, p.y-2, value)
		x += width + 14
	}
}
