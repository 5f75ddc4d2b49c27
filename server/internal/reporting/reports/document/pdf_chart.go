package document

import (
	"bytes"

	"codeberg.org/go-pdf/fpdf"
)

// logo draws the logo in the top right corner, and returns the size that it takes.
func (p *printer) logo(l *Logo) (width, height float64) {
	if l == nil {
		return 0, 0
	}
	width, height = l.fit(54, 16)
	options := fpdf.ImageOptions{ImageType: "PNG"}
	p.RegisterImageOptionsReader("logo", options, bytes.NewReader(l.png))
	p.ImageOptions("logo", margin+pageWidth-width, margin, width, height, false, options, 0, "")
	return width + 6, height
}

func (p *printer) chart(c Chart) {
	const pointsPerMillimetre = 72 / 25.4
	d := c.draw()
	p.y += 5
	p.reserve(d.Height + 8)
	p.paragraph(c.Heading(), "B", 11.5, ink, false)
	for _, s := range d.Shapes {
		x, y := margin+padding+s.X, p.y+1+s.Y
		switch s.Kind {
		case "box":
			p.box(x, y, s.Width, s.Height, s.Colour)
			if s.Inexact {
				p.pen(orange, 0.2, 0.7, 0.4)
				p.Rect(x, y, s.Width, s.Height, "D")
			}
		case "line":
			p.pen(s.Colour, 0.45)
			p.Line(x, y, x+s.Width, y+s.Height)
		default:
			p.font("", chartText*pointsPerMillimetre, s.Colour)
			text := p.drawable(s.Text)
			p.Text(x-p.GetStringWidth(text)*map[string]float64{"middle": 0.5, "end": 1}[s.Anchor], y, text)
		}
	}
	p.y += d.Height + 1
}

func (p *printer) pen(c colour, width float64, dashes ...float64) {
	p.SetDrawColor(c[0], c[1], c[2])
	p.SetLineWidth(width)
	p.SetDashPattern(dashes, 0)
}
