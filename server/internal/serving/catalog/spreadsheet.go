package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"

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

	out, err := cellsOf(q)
	if err == nil {
		return out, nil
	}
	refusal := &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("%.64q cannot be read: %v", cmp.Or(q.GetName(), "the file"), err)}
	switch {
	case errors.Is(err, sheet.ErrEncoding):
		refusal.Name = "encoding"
	case errors.Is(err, sheet.ErrSheet):
		refusal.Name = "sheet"
	}
	return nil, refusal
}

func cellsOf(q *apiv1.ReadSpreadsheetRequest) (*apiv1.ReadSpreadsheetResponse, error) {
	text, err := sheet.Read(q.GetContent(), sheet.Options{Encoding: q.GetEncoding(), Sheet: q.GetSheet()})
	if q.GetLenient() && errors.Is(err, sheet.ErrSheet) {
		return &apiv1.ReadSpreadsheetResponse{Sheets: sheet.Names(q.GetContent())}, nil
	}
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
	case table.Truncated || len(table.Rows) > maxRows || len(table.LeftOut) > maxRows:
		return nil, model.Errorf(model.KindInvalid, "it has more than %d rows, or too many cells; split it into several files", maxRows)
	}

	lineOf := func(c model.Cell) int32 {
		if sheet.IsWorkbook(q.GetContent()) {
			return int32(c.Record)
		}
		return int32(c.Line)
	}
	out := &apiv1.ReadSpreadsheetResponse{Columns: textsOf(table.Header), HeaderLine: lineOf(table.Header[0]), Sheets: sheet.Names(q.GetContent())}
	for _, row := range table.Rows {
		fits := table.Fit(row)
		if fits {
			row = row[:len(table.Header)]
		} else if !q.GetLenient() {
			return nil, model.Errorf(model.KindInvalid, "line %d has %d columns, but the header has %d; put text that contains the separator in quotes",
				lineOf(row[0]), len(row), len(table.Header))
		}
		out.Rows = append(out.Rows, &apiv1.SpreadsheetRow{Line: lineOf(row[0]), Cells: textsOf(row), Misfit: !fits})
	}
	for _, first := range table.LeftOut {
		out.LeftOut = append(out.LeftOut, &apiv1.SpreadsheetRow{Line: lineOf(first), Cells: []string{first.Text}})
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
