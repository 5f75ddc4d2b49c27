package cli

import (
	"encoding/json"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// ResultTable is a table that a function returned.
type ResultTable struct {
	Names []string
	Types []string
	Rows  []*structpb.Value
}

// TableOf returns the named result, or an empty table if it is missing or not a table.
func TableOf(answer *apiv1.CallResponse, name string) ResultTable {
	for _, r := range answer.GetResults() {
		if r.GetName() == name {
			return ReadTable(r.GetValue())
		}
	}
	return ResultTable{}
}

// ReadTable decodes a table value.
func ReadTable(v *structpb.Value) ResultTable {
	var t ResultTable
	fields := v.GetStructValue().GetFields()
	for _, column := range fields["columns"].GetListValue().GetValues() {
		attributes := column.GetStructValue().GetFields()
		t.Names = append(t.Names, attributes["name"].GetStringValue())
		t.Types = append(t.Types, attributes["type"].GetStringValue())
	}
	t.Rows = fields["rows"].GetListValue().GetValues()
	return t
}

// Cell formats the value of a row in a named column, or returns "" if there is none.
func (t *ResultTable) Cell(row int, name string) string {
	for i, column := range t.Names {
		if cells := t.Rows[row].GetListValue().GetValues(); column == name && i < len(cells) {
			return CellText(t.Types[i], cells[i])
		}
	}
	return ""
}

// CellText formats a cell of a table value.
func CellText(typ string, v *structpb.Value) string {
	if _, none := v.GetKind().(*structpb.Value_NullValue); none || v == nil {
		return ""
	}
	return ValueText(typ, v)
}

// Print selects columns for display, with their names in capitals as the header. An empty table has
// no header.
func (t *ResultTable) Print(columns ...string) *Table {
	out := &Table{}
	if len(t.Rows) == 0 {
		return out
	}
	heads := make([]string, len(columns))
	for i, name := range columns {
		heads[i] = strings.ToUpper(name)
	}
	out.Add(heads...)
	for row := range t.Rows {
		cells := make([]string, len(columns))
		for i, name := range columns {
			cells[i] = t.Cell(row, name)
		}
		out.Add(cells...)
	}
	return out
}

// PrintRows prints each row of a table as a JSON object keyed by column name.
func (c *Invocation) PrintRows(rows *ResultTable) error {
	for _, row := range rows.Rows {
		form := map[string]json.RawMessage{}
		for i, cell := range row.GetListValue().GetValues() {
			if _, none := cell.GetKind().(*structpb.Value_NullValue); i < len(rows.Names) && !none {
				form[rows.Names[i]] = ValueJSON(rows.Types[i], cell)
			}
		}
		if err := c.PrintJSON(form); err != nil {
			return err
		}
	}
	return nil
}

// ListAt calls a function of a context and prints some columns of one of its results, or none if
// that table is empty.
func (c *Invocation) ListAt(cmd *cobra.Command, path model.Path, function, result, none string, columns ...string) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	answer, err := client.Call(ctx, model.Address{Path: path, Name: function}, Named{})
	if err != nil {
		return err
	}
	rows := TableOf(answer, result)
	if c.JSON {
		return c.PrintRows(&rows)
	}
	if len(rows.Rows) == 0 {
		return c.Printf("%s\n", none)
	}
	return rows.Print(columns...).Write(c.Out)
}
