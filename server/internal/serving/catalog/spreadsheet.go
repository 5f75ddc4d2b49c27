package catalog

import (
	"cmp"
	"context"

	"banyan/internal/text/sheet"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/router"
)

// Limits of a spreadsheet. Its rows become one batch, and its text one response; a workbook is
// compressed and can be much larger than the request.
const (
	maxRows      = router.MaxEdits
	maxTextBytes = 3 << 20
)

// ReadSpreadsheet returns the cells of a CSV or .xlsx file.
func (c *Catalog) ReadSpreadsheet(ctx context.Context, q *apiv1.ReadSpreadsheetRequest) (*apiv1.ReadSpreadsheetResponse, error) {
	select {
	case c.reading <- struct{}{}:
		defer func() { <-c.reading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	out, err := cellsOf(q.GetContent())
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%.64q cannot be read: %v", cmp.Or(q.GetName(), "the file"), err)
	}
	return out, nil
}

func cellsOf(content []byte) (*apiv1.ReadSpreadsheetResponse, error) {
	text, err := sheet.Read(content, sheet.Options{})
	if err != nil {
		return nil, err
	}
	if len(text) > maxTextBytes {
		return nil, model.Errorf(model.KindInvalid, "it has more than %d MiB of text; split it into several files", maxTextBytes>>20)
	}
	table, err := model.ParseSheet(text, nil)
	switch {
	case err != nil:
		return nil, err
	case len(table.Header) == 0:
		return nil, model.Errorf(model.KindInvalid, "it is empty")
	case table.Truncated || len(table.Rows) > maxRows:
		return nil, model.Errorf(model.KindInvalid, "it has more than %d rows, or too many cells; split it into several files", maxRows)
	}
	out := &apiv1.ReadSpreadsheetResponse{Columns: textsOf(table.Header)}
	for _, row := range table.Rows {
		line := row[0].Line
		if sheet.IsWorkbook(content) {
			line = row[0].Record
		}
		if !table.Fit(row) {
			return nil, model.Errorf(model.KindInvalid, "line %d has %d columns, but the header has %d; put text that contains the separator in quotes",
				line, len(row), len(table.Header))
		}
		out.Rows = append(out.Rows, &apiv1.SpreadsheetRow{Line: int32(line), Cells: textsOf(row[:len(table.Header)])})
	}
	return out, nil
}

func textsOf(cells []model.Cell) []string {
	texts := make([]string, len(cells))
	for i := range cells {
		texts[i] = cells[i].Text
	}
	return texts
}
