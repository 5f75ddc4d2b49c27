package settingsfile

import (
	"errors"
	"slices"
	"strings"

	"banyan/internal/text/sheet"
	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// csv reads instances from a CSV file or a workbook whose header names the variables. Only the
// columns in options.Columns are used. It reports a row that does not fit and continues, so that all
// problems come at once. It returns nil if the file as a whole is unusable.
func (f *File) csv(from text, options sheet.Options, open Open) *rows {
	table, workbook := f.table(from, options, open)
	if table == nil {
		return nil
	}
	at := func(row []model.Cell, column int) place {
		if workbook {
			return place{from.value, yamlfile.Mark{Line: row[column].Record, Column: column + 1}}
		}
		return place{from.value, yamlfile.Mark{Line: row[column].Line, Column: row[column].Column}}
	}
	all := &rows{what: from.value}
	for _, c := range table.Header {
		all.columns = append(all.columns, c.Text)
	}
	used, roles := map[string]int{}, map[int]string{}
	for _, name := range options.Columns {
		switch found := table.Find(name); len(found) {
		case 0: // instantiate reports the missing column
		case 1:
			used[name], roles[found[0]] = found[0], name
			all.columns = append(all.columns, name)
		default:
			f.problems.add(at(table.Header, found[1]), "name each column once", "there are two columns %s", name)
			return nil
		}
	}
	for _, row := range table.Rows {
		if !table.Fit(row) {
			f.problems.add(at(row, 0), "give each row the columns of the header; put text that holds the separator in quotes",
				"the row has %d columns, the header %d", len(row), len(table.Header))
			continue
		}
		i := &instance{values: make(map[string]cell, len(used)), at: at(row, 0), sheet: table}
		for name, column := range used {
			i.values[name] = cell{text: row[column].Text, at: at(row, column), column: column}
			if slices.Contains(formulaErrors, row[column].Text) {
				f.problems.add(at(row, column), "correct the formula, or empty the cell", "%s is the error %s", name, row[column].Text)
			}
		}
		all.instances = append(all.instances, i)
	}
	if footer := table.Footer(); footer != nil {
		f.footers = append(f.footers, at(footer, 0))
	}
	all.report = from.value + ": " + table.Report(roles, workbook)
	return all
}

// formulaErrors are what spreadsheets save in place of a value that they could not compute.
var formulaErrors = []string{"#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NUM!", "#NV", "#BEZUG!", "#WERT!"}

// table opens and parses a spreadsheet. It returns nil after reporting a problem.
func (f *File) table(from text, options sheet.Options, open Open) (table *model.Sheet, workbook bool) {
	source, err := open(from.value)
	if err != nil {
		f.problems.add(from.at, "name a CSV file, relative to the settings file", "%s cannot be read: %v", from.value, err)
		return nil, false
	}
	if len(source) > MaxFileBytes {
		f.problems.add(from.at, "split it into several files", "%s has %d bytes, at most %d are read", from.value, len(source), MaxFileBytes)
		return nil, false
	}
	remedy := "save it as .xlsx, or as CSV"
	text, err := sheet.Read(source, options)
	switch {
	case errors.Is(err, sheet.ErrEncoding):
		remedy = "add `encoding:` beside `from:`"
	case errors.Is(err, sheet.ErrSheet):
		remedy = "add `sheet:` beside `from:`"
	case err == nil:
		remedy = "put text that holds the separator, a quote or a line break in quotes, and write a quote in it twice"
		table, err = model.ParseSheet(text, options.Columns)
	}
	var damaged *model.SheetError
	switch {
	case errors.As(err, &damaged):
		f.problems.add(place{from.value, yamlfile.Mark{Line: damaged.Line, Column: damaged.Column}}, remedy, "%s", damaged.Detail)
	case err != nil:
		f.problems.add(from.at, remedy, "%s cannot be read: %v", from.value, err)
	case len(table.Rows) > MaxContexts:
		f.problems.add(from.at, "split it into several files", "%s has more than %d rows", from.value, MaxContexts)
	case table.Truncated:
		f.problems.add(from.at, "remove unused columns, or split it into several files", "%s has too many cells", from.value)
	case len(table.Header) == 0:
		f.problems.add(place{from.value, yamlfile.Start}, "the first row names the variables", "the file is empty")
	default:
		return table, sheet.IsWorkbook(source)
	}
	return nil, false
}

// parse parses text into which the instance's values were substituted. at is the text's position.
// If the text came from a single cell, at is that cell, and its column's number format applies.
func (i *instance) parse(t model.Type, text string, at place) (model.Value, error) {
	if i == nil || i.sheet == nil {
		return parse(t, text)
	}
	column := -1
	for _, c := range i.values {
		if c.at == at {
			column = c.column
		}
	}
	v, err := parse(t, text)
	floatFromCell := column >= 0 && t == model.TypeFloat64 && strings.ContainsAny(text, "123456789")
	if err == nil && !floatFromCell {
		return v, nil // only a number from a cell can parse and still mean something else
	}
	return i.sheet.Value(t, column, text)
}

// placeOf returns the position to report when the node refuses a value. That is the cell that the
// value came from, the row if it came from several cells, and otherwise own.
func (i *instance) placeOf(n *yaml.Node, own place) place {
	if n != nil && n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if i == nil || n == nil {
		return own
	}
	var cells []cell
	var collect func(n *yaml.Node, depth int)
	collect = func(n *yaml.Node, depth int) {
		for _, found := range variablePattern.FindAllString(n.Value, -1) {
			if c, given := i.values[found[2:len(found)-1]]; given && c.at.file != "" {
				cells = append(cells, c)
			}
		}
		for j := 0; j < len(n.Content) && depth < maxDepth; j++ {
			collect(n.Content[j], depth+1)
		}
	}
	collect(n, 0)
	switch len(cells) {
	case 0:
		return own
	case 1:
		return cells[0].at
	}
	return i.at
}
