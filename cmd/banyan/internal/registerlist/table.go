package registerlist

import (
	"errors"
	"slices"
	"strconv"

	"banyan/internal/text/sheet"
	"banyan/model"
)

// readTable parses the file. The header is the first row that has an address column.
func (c *converter) readTable(source []byte) error {
	o := c.Options.Options
	name := c.Columns["address"]
	number, _ := strconv.Atoi(name) // 0 for a header
	switch {
	case name == "":
		o.Fits = func(table *model.Sheet) bool { return addressHeader(table) != nil }
	case number <= 0:
		o.Columns = []string{name}
	}
	text, err := sheet.Read(source, o)
	if err != nil {
		return sheet.WithFlag(err)
	}

	if number > 0 {
		err = c.readByNumber(text, number-1)
	} else if c.table, err = model.ParseSheet(text, o.Columns); err == nil && name == "" {
		c.table, err = model.ParseSheet(text, addressHeader(c.table))
	}
	switch {
	case err != nil:
		return err
	case c.table.Truncated:
		return errors.New("it has too many cells")
	case len(c.table.Header) == 0:
		return errors.New("it is empty")
	}
	return nil
}

// addressHeader returns the first usual header of an address column near the top of a table, or nil.
func addressHeader(table *model.Sheet) []string {
	for _, row := range append([][]model.Cell{table.Header}, table.Rows[:min(len(table.Rows), 20)]...) {
		if found := roleNamed("address").candidates(row); found != nil {
			return []string{row[found[0]].Text}
		}
	}
	return nil
}

// readByNumber parses a list whose address column is given by its number. Its header is the last row with
// text in that column above the first address. Without one, the columns are called 1, 2 and so on.
func (c *converter) readByNumber(text string, column int) (err error) {
	if c.table, err = model.SplitSheet(text, nil); err != nil {
		return err
	}
	c.columns = map[string]int{"address": column}
	rows := c.table.Rows
	first := slices.IndexFunc(rows, func(row []model.Cell) bool {
		return startsAsAddress.MatchString(c.cell(row, "address")) && len(row) > 1
	})
	if first < 0 {
		return errors.New("column " + strconv.Itoa(column+1) + " has no addresses: correct --column address=")
	}
	for _, row := range slices.Backward(rows[:first]) {
		if c.cell(row, "address") != "" && len(filledCells(row)) > 1 {
			c.table, err = model.ParseSheet(text, []string{row[column].Text})
			return err
		}
	}
	c.table.Header = slices.Clone(rows[first])
	for i := range c.table.Header {
		c.table.Header[i].Text = strconv.Itoa(i + 1)
	}
	return nil
}

func filledCells(row []model.Cell) []model.Cell {
	return slices.DeleteFunc(slices.Clone(row), func(cell model.Cell) bool { return cell.Text == "" })
}
