package settingsfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// remedies holds, for each type, the hint on how to write a value.
var remedies = map[model.Type]string{
	model.TypeBool: "write true or false", model.TypeInt64: "write a whole number", model.TypeFloat64: "write a number like 21.5",
	model.TypeString: "write text, in quotes where it is one of : # { [ , & * ! | > ' \" % @", model.TypeBytes: "write base64",
	model.TypeTime: "write it like 2026-01-31T12:00:00Z", model.TypeDuration: "write a number with its unit: 500ms, 5s, 1h30m",
	model.TypeRef: "write PATH or PATH:NAME", model.TypeTable: "write a list of rows, each {column: value}",
}

// valueParser parses the values of one context.
type valueParser struct {
	*File
	instance *instance
}

// value parses the value of a setting that is not secret. An empty value with true means the
// default.
func (r valueParser) value(n *yaml.Node, s *Setting) (model.Value, bool) {
	if at := r.reader.Resolve(n); at == nil {
		return model.Value{}, false
	} else if at.Tag == "!!null" || r.instance.empty(at) {
		return model.Value{}, true
	}
	if s.Type == model.TypeTable {
		return r.table(n, s)
	}
	return r.scalar(n, s.Type, "setting "+s.Name)
}

func (r valueParser) scalar(n *yaml.Node, t model.Type, what string) (model.Value, bool) {
	if name, _ := referenceParts(r.reader.Resolve(n)); name != nil {
		r.problems.add(r.here(n), "write its value", "%s is not secret", what)
		return model.Value{}, false
	}
	written, ok := r.reader.Text(n, what)
	if !ok {
		return model.Value{}, false
	}
	written, at, ok := r.expand(written, r.here(n), r.instance)
	if !ok {
		return model.Value{}, false
	}
	v, err := r.instance.parse(t, written, at)
	switch {
	case err == nil:
		return v, true
	case at.file != r.Name && slices.Contains(formulaErrors, written): // reported when the list was read
	case t == model.TypeRef, errors.Is(err, model.ErrAmbiguousNumber):
		r.problems.add(at, remedies[t], "%s: %s", what, errorDetail(err))
	default:
		r.problems.add(at, remedies[t], "%s: %.64q is not a valid %s%s", what, written, t, r.instanceSuffix(at))
	}
	return model.Value{}, false
}

// instanceSuffix names the instance, for a problem whose position is in the template.
func (r valueParser) instanceSuffix(at place) string {
	if r.instance == nil || r.instance == r.globals || at.file != r.Name {
		return ""
	}
	return fmt.Sprintf(", in the instance of %s:%d", r.instance.at.file, r.instance.at.Line)
}

// errorDetail returns an error's text without the prefix of its kind.
func errorDetail(err error) string {
	text := err.Error()
	return strings.TrimPrefix(text, "invalid: ")
}

// parse parses a scalar, accepting YAML's spellings of NaN and infinity.
func parse(t model.Type, text string) (model.Value, error) {
	if t == model.TypeFloat64 {
		switch strings.ToLower(text) {
		case ".nan":
			text = "NaN"
		case ".inf", "+.inf":
			text = "Infinity"
		case "-.inf":
			text = "-Infinity"
		}
	}
	return model.ParseText(t, text)
}

// referenceParts returns the values of a mapping {secret: NAME} or {secret: NAME, optional: BOOL}. The
// name is nil for any other node.
func referenceParts(n *yaml.Node) (name, optional *yaml.Node) {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil, nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		switch key := n.Content[i].Value; {
		case key == "secret" && name == nil:
			name = n.Content[i+1]
		case key == "optional" && optional == nil:
			optional = n.Content[i+1]
		default:
			return nil, nil
		}
	}
	return name, optional
}

// table parses a list of rows keyed by column name or, if the columns differ from the default's,
// {columns: {NAME: TYPE}, rows: [[CELL]]}.
func (r valueParser) table(n *yaml.Node, s *Setting) (model.Value, bool) {
	what := "setting " + s.Name
	at := r.reader.Resolve(n)
	table := &model.Table{}
	var ok bool
	if at.Kind == yaml.MappingNode {
		ok = r.explicit(n, table, what)
	} else {
		if usual := s.Default.Table(); usual != nil {
			table.Columns = usual.Columns
		}
		ok = r.rows(n, table, what)
	}
	if !ok {
		return model.Value{}, false
	}
	if err := table.Validate(); err != nil {
		r.problems.add(r.here(n), remedies[model.TypeTable], "%s: %s", what, errorDetail(err))
		return model.Value{}, false
	}
	return model.TableValue(table), true
}

func (r valueParser) rows(n *yaml.Node, table *model.Table, what string) bool {
	if at := r.reader.Resolve(n); at.Kind != yaml.SequenceNode {
		r.problems.add(r.here(n), remedies[model.TypeTable], "%s is a list of rows, not %s", what, yamlfile.Form(at))
		return false
	}
	list, ok := r.reader.List(n, what)
	names := make([]string, len(table.Columns))
	for i := range table.Columns {
		names[i] = table.Columns[i].Name
	}
	for _, item := range list {
		row := make([]model.Value, len(table.Columns))
		good := r.reader.Fields(item, "a row of "+what, names, func(e yamlfile.Entry) {
			i := slices.Index(names, e.Name)
			cell, read := r.cell(e.Value, table.Columns[i])
			row[i], ok = cell, ok && read
		})
		ok = ok && good
		table.Rows = append(table.Rows, row)
	}
	return ok
}

func (r valueParser) cell(n *yaml.Node, c model.Column) (model.Value, bool) {
	if at := r.reader.Resolve(n); at == nil || at.Tag == "!!null" || r.instance.empty(at) {
		return model.Value{}, at != nil
	}
	return r.scalar(n, c.Type, "column "+c.Name)
}

// explicit parses a table that defines its own columns.
func (r valueParser) explicit(n *yaml.Node, table *model.Table, what string) bool {
	var rows *yaml.Node
	ok := true
	good := r.reader.Fields(n, what, []string{"columns", "rows"}, func(e yamlfile.Entry) {
		if e.Name == "rows" {
			rows = e.Value
			return
		}
		columns, read := r.reader.Mapping(e.Value, "columns")
		ok = ok && read
		for _, c := range columns {
			text, read := r.reader.Text(c.Value, "the type of a column")
			t, err := model.ParseType(text)
			allowed := t.IsScalar() || slices.Contains([]model.Type{model.TypeString, model.TypeBytes, model.TypeRef}, t)
			if read && (err != nil || !allowed) {
				r.problems.add(r.here(c.Value), "write bool, int64, float64, string, bytes, time, duration or ref", "%q is not a valid column type", text)
				read = false
			}
			ok = ok && read
			table.Columns = append(table.Columns, model.Column{Name: c.Name, Type: t})
		}
	})
	if !ok || !good || rows == nil {
		return ok && good
	}
	list, ok := r.reader.List(rows, "rows")
	for _, item := range list {
		cells, read := r.reader.List(item, "a row of "+what)
		if read && len(cells) != len(table.Columns) {
			r.problems.add(r.here(item), "give each row a cell for each column; ~ is none", "the row has %d cells, and there are %d columns", len(cells), len(table.Columns))
			read = false
		}
		ok = ok && read
		if !read {
			continue
		}
		row := make([]model.Value, len(cells))
		for i, c := range cells {
			v, read := r.cell(c, table.Columns[i])
			row[i], ok = v, ok && read
		}
		table.Rows = append(table.Rows, row)
	}
	return ok
}

// keep is the secret name that means "leave the current value".
const keep = "keep"

// reference is what a file says about a secret setting.
type reference struct {
	name     string // empty to keep the current value
	unset    bool   // the secret is to be removed
	optional bool   // without a value, the setting is left alone
}

// reference parses {secret: NAME}, with or without optional, or null.
func (r valueParser) reference(n *yaml.Node, setting string) (ref reference, ok bool) {
	at := r.reader.Resolve(n)
	if at == nil {
		return ref, false
	}
	if at.Tag == "!!null" {
		return reference{unset: true}, true
	}
	named, optional := referenceParts(at)
	if named == nil { // do not echo the value, which may be the secret itself
		r.problems.add(r.here(n), "write {secret: NAME}, and give NAME with --secrets FILE; {secret: keep} leaves the current value",
			"setting %s is secret: its value must not be written in this file", setting)
		return ref, false
	}
	if optional != nil {
		v, ok := r.scalar(optional, model.TypeBool, "optional")
		if !ok {
			return ref, false
		}
		ref.optional = v.Bool()
	}

	written, ok := r.reader.Text(named, "the name of the secret")
	if !ok {
		return ref, false
	}
	name, where, ok := r.expand(written, r.here(named), r.instance)
	if ok && name == "" {
		r.problems.add(where, "write {secret: NAME}", "the secret has no name")
		return ref, false
	}
	if name != keep {
		ref.name = name
	}
	return ref, ok
}
