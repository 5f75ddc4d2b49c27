package columnar

import (
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"
)

// Template returns a text with each ASCII digit replaced by 0. If one text contains another, its
// template contains the other's template.
func Template(text string) string {
	template := []byte(text)
	for i, c := range template {
		if isDigit(c) {
			template[i] = '0'
		}
	}
	return string(template)
}

// textWriter collects a text column.
type textWriter struct {
	ids       map[string]int64
	templates []string
	widths    []int // how many digits each template has
	uses      []int // how many rows have each template
	rows      []int64
	digits    []byte // in the order of rows
	scratch   []byte
	parts     [2][]byte // the last results of finish
}

// add appends a row. The template and the digits that it returns are valid until the next call.
func (t *textWriter) add(text []byte) (id int64, template, digits []byte) {
	template = append(t.scratch[:0], text...)
	before := len(t.digits)
	t.scratch = template
	t.digits = takeDigits(t.digits, template)
	digits = t.digits[before:]

	id, known := t.ids[string(template)]
	if !known {
		if t.ids == nil {
			t.ids = map[string]int64{}
		}
		id = int64(len(t.templates))
		t.templates = append(t.templates, string(template))
		t.widths = append(t.widths, len(digits))
		t.uses = append(t.uses, 0)
		t.ids[t.templates[id]] = id
	}
	t.uses[id]++
	t.rows = append(t.rows, id)
	return id, template, digits
}

// finish returns the content of the two parts, valid until the next call, and empties the writer.
func (t *textWriter) finish() (templates, digits []byte) {
	templates = binary.AppendUvarint(t.parts[0][:0], uint64(len(t.templates)))
	next, total := make([]int, len(t.templates)), 0
	for id, template := range t.templates {
		templates = binary.AppendUvarint(templates, uint64(len(template)))
		next[id], total = total, total+t.widths[id]*t.uses[id]
	}

	// The first use of each template is written as 0, so a column of unique texts costs nothing here.
	// The digits are transposed: all first digits of a template's rows, then all second digits, and so on.
	refs, seen := t.rows, int64(0)
	digits = slices.Grow(t.parts[1][:0], total)[:total]
	left := t.digits
	for row, id := range t.rows {
		refs[row] = id + 1
		if id == seen {
			refs[row], seen = 0, seen+1
		}
		at, step := next[id], t.uses[id]
		for _, c := range left[:t.widths[id]] {
			digits[at] = c
			at += step
		}
		next[id]++
		left = left[t.widths[id]:]
	}

	templates = appendValues(templates, refs)
	for _, template := range t.templates {
		templates = append(templates, template...)
	}

	t.parts = [2][]byte{templates, digits}
	clear(t.ids)
	t.templates = t.templates[:0]
	t.widths = t.widths[:0]
	t.uses = t.uses[:0]
	t.rows = t.rows[:0]
	t.digits = t.digits[:0]
	return templates, digits
}

// templateColumn is the first part of a text column.
type templateColumn struct {
	templates []string
	rows      []int64 // the template of each row
}

func decodeTemplates(in input, rows int) (*templateColumn, error) {
	count := in.uvarint()
	if count > uint64(rows) {
		return nil, errMalformed
	}
	lengths := make([]uint64, count)
	for id := range lengths {
		lengths[id] = in.uvarint()
	}

	c := &templateColumn{templates: make([]string, count), rows: in.values(rows)}
	seen := int64(0)
	for row, ref := range c.rows {
		if ref == 0 {
			seen++
			ref = seen
		}
		c.rows[row] = ref - 1
		if ref < 1 || uint64(ref) > count {
			return nil, errMalformed
		}
	}

	for id, length := range lengths {
		if length > uint64(len(in.left)) {
			return nil, errMalformed
		}
		// The content does not change while the block is in use.
		c.templates[id] = unsafe.String(unsafe.SliceData(in.left), length)
		in.left = in.left[length:]
	}
	return c, in.end()
}

// digitColumn is the second part of a text column.
type digitColumn struct {
	digits []byte
	first  []int32 // for each row, the position of its first digit
	steps  []int32 // for each template, how far apart the digits of one row are
}

func decodeDigits(content []byte, templates *templateColumn) (*digitColumn, error) {
	c := &digitColumn{digits: content, first: make([]int32, len(templates.rows)), steps: make([]int32, len(templates.templates))}
	for row, id := range templates.rows {
		c.first[row] = c.steps[id]
		c.steps[id]++
	}
	begin, total := make([]int32, len(templates.templates)), int64(0)
	for id, template := range templates.templates {
		begin[id] = int32(total)
		total += int64(strings.Count(template, "0")) * int64(c.steps[id])
	}
	if total != int64(len(content)) {
		return nil, errMalformed
	}
	for row, id := range templates.rows {
		c.first[row] += begin[id]
	}
	return c, nil
}

// text rebuilds the text of a row in a buffer.
func (c *digitColumn) text(buffer []byte, templates *templateColumn, row int) []byte {
	id := templates.rows[row]
	buffer = append(buffer[:0], templates.templates[id]...)
	putDigits(buffer, c.digits, int(c.first[row]), int(c.steps[id]))
	return buffer
}
