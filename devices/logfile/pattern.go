package logfile

import (
	"regexp"

	"banyan/internal/text/severity"
	"banyan/model"
)

// pattern parses lines with a user's regular expression.
type pattern struct {
	expression *regexp.Regexp
	names      []string // names of the capture groups; empty for unnamed ones
	layout     string
	parser     *lineParser
}

func newPattern(e *regexp.Regexp, layout string, c *lineParser) *pattern {
	return &pattern{expression: e, names: e.SubexpNames(), layout: layout, parser: c}
}

func (p *pattern) parse(line string, e *model.Event, out *fields) bool {
	found := p.expression.FindStringSubmatchIndex(line)
	if found == nil {
		return false
	}
	for i, name := range p.names {
		if name == "" || found[2*i] < 0 {
			continue
		}
		text := line[found[2*i]:found[2*i+1]]
		known := true
		switch name {
		case "time":
			if e.Time, known = p.time(text); !known {
				e.Time, p.parser.unknownTime = 0, true
			}
		case "severity":
			level := severity.OfLevel(text)
			if level == 0 && (len(text) == 1 || len(text) == 2) {
				level = severity.OfNumber(int64(number(text)))
			}
			if known = level != 0; known {
				e.Severity = level
			}
		case "source":
			e.Source = text
		case "message":
			e.Message = text
		default:
			known = false
		}
		if !known {
			out.set(name, model.String(text))
		}
	}
	return true
}

func (p *pattern) time(text string) (model.Time, bool) {
	if p.layout != "" {
		return p.parser.parseLayout(p.layout, text)
	}
	return p.parser.parseTime(text)
}
