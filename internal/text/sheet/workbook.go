package sheet

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"

	"github.com/xuri/excelize/v2"
)

// Limits of a workbook, which is compressed and may leave out any number of rows and cells.
const (
	maxUnpacked = 64 << 20
	maxCells    = 2 << 20
)

// workbook is an open .xlsx file.
type workbook struct {
	*excelize.File
	from1904  bool           // its dates count from 1904
	precision time.Duration  // of its times
	units     bool           // see Options.Units
	formats   map[int]string // caches the number format of each style
}

// readWorkbook returns the table of a workbook as CSV, with one record for each row of its sheet.
func readWorkbook(source []byte, o Options) (text string, err error) {
	defer func() {
		if damage := recover(); damage != nil { // the library trusts the indexes that a file holds
			text = ""
			err = fmt.Errorf("the workbook is damaged: %v", damage)
		}
	}()
	file, err := excelize.OpenReader(bytes.NewReader(source), excelize.Options{UnzipSizeLimit: maxUnpacked, UnzipXMLSizeLimit: maxUnpacked})
	if err != nil {
		return "", fmt.Errorf("it is not an .xlsx workbook of at most %d MiB unpacked: %w", maxUnpacked>>20, err)
	}
	defer file.Close()
	w := workbook{File: file, precision: time.Second, units: o.Units, formats: map[int]string{}}
	names := file.GetSheetList()
	if o.Milliseconds {
		w.precision = time.Millisecond
	}
	if properties, err := file.GetWorkbookProps(); err == nil && properties.Date1904 != nil {
		w.from1904 = *properties.Date1904
	}
	switch {
	case len(names) == 0:
		return "", errors.New("it is not an .xlsx workbook: save it as one, or as CSV")
	case o.Sheet != "" && !slices.Contains(names, o.Sheet):
		return "", fmt.Errorf("it has no sheet %q, only %q", o.Sheet, names)
	case o.Sheet != "":
		return w.csv(o.Sheet)
	}
	return w.onlyTable(names, o.Columns, o.Fits)
}

// onlyTable returns, as CSV, the one visible sheet that holds a table with the columns. It refuses
// to choose between several, since the rows of the others would be left out unnoticed.
func (w workbook) onlyTable(names, columns []string, fits func(*model.Sheet) bool) (string, error) {
	var first, chosen string
	var tables []string
	for _, name := range names {
		if visible, err := w.GetSheetVisible(name); err != nil || !visible {
			continue
		}
		text, err := w.csv(name)
		if err != nil {
			return "", err
		}
		if first == "" {
			first = text
		}
		table, err := model.ParseSheet(text, columns)
		if err != nil || len(table.Rows) == 0 {
			continue
		}
		wideEnough := len(columns) > 0 || len(table.Header) > 1
		accepted := wideEnough && (fits == nil || fits(table))
		if accepted && !slices.ContainsFunc(columns, func(c string) bool { return table.Find(c) == nil }) {
			chosen = text
			tables = append(tables, name)
		}
	}
	switch len(tables) {
	case 0:
		return first, nil // the caller reports what is missing
	case 1:
		return chosen, nil
	}
	return "", optionError{fmt.Errorf("the sheets %q all hold such a table: name one, or save it by itself", tables), ErrSheet}
}

// cells returns the rows of a sheet, with the stored values or the displayed ones.
func (w workbook) cells(sheet string, stored bool) (all [][]string, width int, err error) {
	rows, err := w.Rows(sheet)
	if err != nil {
		return nil, 0, err
	}
	defer rows.Close()
	for rows.Next() {
		row, err := rows.Columns(excelize.Options{RawCellValue: stored})
		if err != nil {
			return nil, 0, err
		}
		all = append(all, row)
		width = max(width, len(row))
		if len(row) > 0 && len(all)*width > maxCells || len(all) > excelize.TotalRows {
			return nil, 0, fmt.Errorf("the sheet %q has more than %d cells", sheet, maxCells)
		}
	}
	for len(all) > 0 && len(all[len(all)-1]) == 0 {
		all = all[:len(all)-1]
	}
	return all, width, rows.Error()
}

// csv converts one sheet to CSV text.
func (w workbook) csv(sheet string) (string, error) {
	stored, width, err := w.cells(sheet, true)
	if err != nil {
		return "", err
	}
	shown, _, err := w.cells(sheet, false)
	if err != nil {
		return "", err
	}
	for y, row := range stored {
		for x := range row {
			switch {
			case y < len(shown) && x < len(shown[y]) && shown[y][x] != row[x]:
				row[x] = w.value(sheet, x, y, row[x], shown[y][x])
			case w.units && w.hasUnshownUnit(sheet, x, y, row[x]):
				row[x] = w.value(sheet, x, y, row[x], "")
			}
		}
		stored[y] = append(row, make([]string, width-len(row))...)
	}
	if err := w.fillMerged(sheet, stored); err != nil {
		return "", err
	}
	var text strings.Builder
	for _, row := range stored {
		for x, cell := range row {
			if x > 0 {
				text.WriteByte(',')
			}
			text.WriteString(`"` + strings.ReplaceAll(strings.TrimSpace(cell), `"`, `""`) + `"`)
		}
		text.WriteByte('\n')
		if text.Len() > maxUnpacked {
			return "", fmt.Errorf("the sheet %q has more than %d MiB of text", sheet, maxUnpacked>>20)
		}
	}
	return text.String(), nil
}

// fillMerged copies the value of a vertically merged cell into each row that it spans.
func (w workbook) fillMerged(sheet string, rows [][]string) error {
	merged, err := w.GetMergeCells(sheet, true)
	for _, m := range merged {
		x, top, startErr := excelize.CellNameToCoordinates(m.GetStartAxis())
		right, bottom, endErr := excelize.CellNameToCoordinates(m.GetEndAxis())
		oneColumn := startErr == nil && endErr == nil && x == right
		if !oneColumn {
			continue
		}
		for y := top; y < min(bottom, len(rows)) && x <= len(rows[y]); y++ {
			rows[y][x-1] = rows[top-1][x-1]
		}
	}
	return err
}
