package settingsfile

import (
	"fmt"
	"strings"
)

// difference is one changed item of an edit. before or after is empty if there is no such value.
type difference struct{ name, before, after string }

// Line is a line of a unified diff.
type Line struct {
	Sign rune // ' ' for context, '@' for a heading, '-' for a removal, '+' for an addition
	Text string
}

// Lines returns the plan as a unified diff. It shows that a secret is set, but not its value.
func (p *Plan) Lines() []Line {
	if p.Empty() {
		return nil
	}
	lines := p.Heading()
	for i := range p.Batches {
		lines = append(lines, p.Batches[i].Lines()...)
	}
	return lines
}

// Heading returns the diff's header lines.
func (p *Plan) Heading() []Line { return []Line{{' ', "--- " + p.node}, {' ', "+++ " + p.file}} }

// Lines returns the batch's part of the diff.
func (b *Batch) Lines() []Line {
	var lines []Line
	for _, e := range b.Edits {
		heading := fmt.Sprintf("@@ %s %s @@", e.Op, e.Path)
		if b.Owner != "" {
			heading += " at " + b.Owner
		}
		lines = append(lines, Line{'@', heading})
		lines = append(lines, e.Lines()...)
	}
	return lines
}

// Lines returns the edit's part of the diff.
func (e *Edit) Lines() []Line {
	var lines []Line
	for _, c := range e.changes {
		if c.before != "" {
			lines = append(lines, signed('-', c.name, c.before)...)
		}
		if c.after != "" {
			lines = append(lines, signed('+', c.name, c.after)...)
		}
	}
	return lines
}

func signed(sign rune, name, value string) []Line {
	var lines []Line
	for line := range strings.SplitSeq(name+": "+value, "\n") {
		lines = append(lines, Line{sign, strings.TrimRight(line, " ")})
	}
	return lines
}
