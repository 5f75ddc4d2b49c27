package promrules

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"banyan/model"

	common "github.com/prometheus/common/model"
)

// Context is one context of the settings file.
type Context struct {
	Path, Kind string
	Settings   []Setting
}

// Setting is a text, a duration or a table of texts.
type Setting struct {
	Name  string
	value model.Value
	rows  [][]pair
}

// Value returns the setting as a node takes it.
func (s *Setting) Value() model.Value {
	if s.rows == nil {
		return s.value
	}
	table := &model.Table{Rows: make([][]model.Value, len(s.rows))}
	for i, row := range s.rows {
		for _, cell := range row {
			table.Rows[i] = append(table.Rows[i], model.String(cell.value))
			if i == 0 {
				table.Columns = append(table.Columns, model.Column{Name: cell.name, Type: model.TypeString})
			}
		}
	}
	return model.TableValue(table)
}

func (c *Context) set(name, text string) {
	c.Settings = append(c.Settings, Setting{Name: name, value: model.String(text)})
}

func (c *Context) setDuration(name string, d time.Duration) {
	if d != 0 {
		c.Settings = append(c.Settings, Setting{Name: name, value: model.Duration(d)})
	}
}

func (c *Context) setPairs(name string, pairs []pair) {
	s := Setting{Name: name}
	for _, p := range pairs {
		s.rows = append(s.rows, []pair{{"name", p.name}, {"value", p.value}})
	}
	if s.rows != nil {
		c.Settings = append(c.Settings, s)
	}
}

// durationText formats a duration briefly, like 5m. Settings files have no unit for years.
func durationText(d time.Duration) string {
	if d >= 365*24*time.Hour {
		return d.String()
	}
	return common.Duration(d).String()
}

// Quoted writes a text as YAML. It prefers single quotes, in which PromQL and templates stay readable.
// Otherwise it uses Go's escapes, which YAML shares.
func Quoted(text string) string {
	if bytes.ContainsFunc([]byte(text), func(r rune) bool { return r == '\'' || !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return "'" + text + "'"
}

// File returns the settings file.
func (im *Import) File() []byte {
	out := []byte("version: 1\ncontexts:\n")
	for _, c := range im.Contexts {
		out = fmt.Appendf(out, "  %s:\n    kind: %s\n    settings:\n", c.Path, c.Kind)
		for _, s := range c.Settings {
			switch out = fmt.Appendf(out, "      %s:", s.Name); s.value.Type() {
			case model.TypeString:
				out = fmt.Appendf(out, " %s", Quoted(s.value.Text()))
			case model.TypeDuration:
				out = fmt.Appendf(out, " %s", durationText(s.value.Duration()))
			}
			for _, row := range s.rows {
				lead := "\n        - {"
				for _, cell := range row {
					out = fmt.Appendf(out, "%s%s: %s", lead, cell.name, Quoted(cell.value))
					lead = ", "
				}
				out = append(out, '}')
			}
			out = append(out, '\n')
		}
	}
	return out
}
