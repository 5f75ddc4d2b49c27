package columnar

import (
	"errors"
	"slices"
	"sort"
	"unsafe"
)

// Query selects rows. Its functions must be safe for concurrent use, and not keep their arguments.
type Query struct {
	After, Before int64 // keys, both exclusive
	Newest        bool  // in descending order
	Severity      int64 // the minimum
	Timed         bool  // whether From and To apply
	From, To      int64 // commit times, both inclusive
	// Words must all occur in a matching message. They serve only to skip blocks, and the functions
	// below decide on each row.
	Words []string
	// Template reports whether a message with this template can match; nil if any can.
	Template func(string) bool
	// Message tests a message whose template can match; nil if the template alone decides.
	Message func(string) bool
}

// Columns is a set of the columns of a row. Key, Number and Severity are always read.
type Columns uint8

// The columns.
const (
	Message Columns = 1 << iota
	Header
	Fields
	Attributes // Late, Context, Source and Name
	Time
	MessageTemplate // see Cursor.Template

	All = Message | Header | Fields | Attributes | Time
)

// Cursor goes through the matching rows of one block, and decodes a column only when a row needs it.
type Cursor struct {
	// Row has the key, the number, the severity and what Load has added. Its texts are valid until
	// the next call of Next.
	Row Row
	// Template is the message's template, once MessageTemplate is loaded. That reads no digits.
	Template string
	// Damaged is set for a row that needs a damaged part, to be matched or to be loaded. Only its
	// key, number and severity are valid.
	Damaged bool

	file    *File
	from    Source
	query   *Query
	block   *block
	scratch *Scratch
	err     error
	broken  uint16 // a bit for each part that is damaged

	identity        *identity
	row, step       int // the current row, and 1 or -1 for the direction
	left            int // the number of rows still to visit
	loaded          Columns
	buffers         [3][]byte
	templateResults []int8  // the result of Query.Template by template: 1, -1, or 0 if not asked yet
	templateOf      []int64 // by row; set with admissible
}

// Scan returns a cursor before the first row of a block.
func (f *File) Scan(from Source, block int, q *Query) *Cursor { return f.ScanWith(nil, from, block, q) }

// ScanWith is Scan for a reader that will not return to the block, so that it can be decoded into
// scratch. The previous cursor with the same scratch becomes invalid.
func (f *File) ScanWith(scratch *Scratch, from Source, index int, q *Query) *Cursor {
	c := &Cursor{file: f, from: from, query: q, scratch: scratch, step: 1}
	if scratch == nil {
		c.block = f.block(index)
	} else {
		c.block, scratch.used = &block{index: index}, 0
	}
	if !c.mayHaveWords() {
		return c
	}
	c.identity, c.err = c.block.identity.get(
		func() ([]byte, error) { return f.contentOrSpare(from, partID(index, partIdentity), scratch) },
		func(content []byte) (*identity, error) { return decodeIdentity(c.input(content), &f.blocks[index]) })
	if c.err != nil {
		return c
	}
	keys := c.identity.keys
	first := sort.Search(len(keys), func(i int) bool { return keys[i] > q.After })
	until, _ := slices.BinarySearch(keys, q.Before)
	c.row, c.left = first-1, until-first
	if q.Newest {
		c.row, c.step = until, -1
	}
	return c
}

func (c *Cursor) input(content []byte) input { return input{left: content, scratch: c.scratch} }

// Err returns why the cursor ended early. It wraps ErrDamaged if not even the keys can be read.
func (c *Cursor) Err() error { return c.err }

// Next moves to the next row that matches or is damaged.
func (c *Cursor) Next() bool {
	for c.left > 0 && c.err == nil {
		c.left--
		c.row += c.step
		if c.identity.severities[c.row] < c.query.Severity || c.templateResults != nil && c.templateResults[c.templateOf[c.row]] < 0 {
			continue
		}
		c.Row.Key = c.identity.keys[c.row]
		c.Damaged = false
		c.loaded = 0
		if (c.matches() || c.Damaged) && c.err == nil {
			c.Row.Number = c.identity.numbers[c.row]
			c.Row.Severity = c.identity.severities[c.row]
			return true
		}
	}
	return false
}

func (c *Cursor) matches() bool {
	q := c.query
	if q.Template != nil && !c.templateMatches() && !c.Damaged {
		return false
	}
	if q.Timed && c.Load(Attributes) {
		if committed := c.Row.Committed(); committed < q.From || committed > q.To {
			c.Damaged = false // the row is out of range, so its damage does not matter
			return false
		}
	}
	return q.Message == nil || c.Load(Message) && q.Message(unsafe.String(unsafe.SliceData(c.Row.Message), len(c.Row.Message)))
}

// templateMatches reports whether the template of the row's message can match.
func (c *Cursor) templateMatches() bool {
	column := c.templates(0)
	if column == nil {
		return false
	}
	if c.templateResults == nil {
		c.templateResults = make([]int8, len(column.templates))
		c.templateOf = column.rows
	}
	id := column.rows[c.row]
	if c.templateResults[id] == 0 {
		c.templateResults[id] = -1
		if c.query.Template(column.templates[id]) {
			c.templateResults[id] = 1
		}
	}
	return c.templateResults[id] > 0
}

// Load adds columns to Row. If it reports false, either Damaged or Err is set.
func (c *Cursor) Load(columns Columns) bool {
	return columns&^c.loaded == 0 || c.load(columns&^c.loaded)
}

// Loaded returns a cursor without a block. The caller fills in Row, Template and Damaged, so that
// rows from another source can pass through the same code.
func Loaded() *Cursor { return &Cursor{loaded: All | MessageTemplate} }

func (c *Cursor) load(columns Columns) bool {
	r, rows := &c.Row, len(c.identity.keys)
	if columns&Attributes != 0 {
		a := column(c, &c.block.attributes, partAttributes, func(content []byte) (*attributes, error) { return decodeAttributes(c.input(content), rows) })
		if a == nil {
			return false
		}
		r.Late = a.late[c.row]
		r.Context = a.contexts[c.row]
		r.Source = a.sources[c.row]
		r.Name = a.names[c.row]
	}

	if columns&Time != 0 {
		times := column(c, &c.block.times, partTimes, func(content []byte) (*[]int64, error) { return decodeTimes(c.input(content), rows) })
		if times == nil {
			return false
		}
		r.Time = (*times)[c.row]
	}
	if columns&MessageTemplate != 0 {
		messages := c.templates(0)
		if messages == nil {
			return false
		}
		c.Template = messages.templates[messages.rows[c.row]]
	}

	if columns&Message != 0 && !c.text(0, &r.Message) {
		return false
	}
	if columns&Header != 0 && !c.text(1, &r.Header) {
		return false
	}
	if columns&Fields != 0 && !c.text(2, &r.Fields) {
		return false
	}
	c.loaded |= columns
	return true
}

// templates returns the templates of a text column: 0 for the message, 1 for the header, 2 for the fields.
func (c *Cursor) templates(text int) *templateColumn {
	return column(c, &c.block.templates[text], partMessage+2*text, func(content []byte) (*templateColumn, error) {
		return decodeTemplates(c.input(content), c.file.blocks[c.block.index].rows)
	})
}

// text rebuilds the current row's value of a text column.
func (c *Cursor) text(text int, to *[]byte) bool {
	templates := c.templates(text)
	if templates == nil {
		return false
	}
	digits := column(c, &c.block.digits[text], partMessageDigits+2*text, func(content []byte) (*digitColumn, error) { return decodeDigits(content, templates) })
	if digits == nil {
		return false
	}
	c.buffers[text] = digits.text(c.buffers[text], templates, c.row)
	*to = c.buffers[text]
	return true
}

// column returns a decoded part. If it returns nil, it has marked the row as damaged or ended the cursor.
func column[T any](c *Cursor, cached *lazy[T], part int, decode func([]byte) (*T, error)) *T {
	if decoded := cached.Load(); decoded != nil {
		return decoded
	}
	if c.broken&(1<<part) == 0 {
		decoded, err := cached.get(func() ([]byte, error) { return c.file.content(c.from, partID(c.block.index, part), c.scratch) }, decode)
		if !errors.Is(err, ErrDamaged) {
			if err != nil {
				c.err = err
			}
			return decoded
		}
		c.broken |= 1 << part
		c.file.damaged.Store(true)
	}
	c.Damaged = true
	return nil
}
