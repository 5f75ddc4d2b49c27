package events

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// The formats in which results are saved: CSV for spreadsheets, and JSON Lines for programs.
const (
	formatCSV   = "csv"
	formatLines = "jsonl"
)

// checkFormat validates --format.
func checkFormat(c *cli.Invocation, format string) error {
	switch {
	case format != "" && format != formatCSV && format != formatLines:
		return fmt.Errorf("--format is %s or %s", formatCSV, formatLines)
	case format != "" && c.JSON:
		return fmt.Errorf("choose --json or --format")
	}
	return nil
}

// saveEvents writes events as a file.
func saveEvents(c *cli.Invocation, events []*apiv1.Event, format string) error {
	if format == formatCSV {
		return cli.WriteSheet(c.Out, eventRows(events))
	}
	for _, e := range events {
		if err := c.PrintJSON(eventOf(e)); err != nil {
			return err
		}
	}
	return nil
}

// eventRows gives each field its own column, named as in conditions, so that a spreadsheet can sort,
// filter and sum it. Raw bytes are omitted.
func eventRows(events []*apiv1.Event) [][]string {
	header := []string{"time", "severity", "source", "path", "name", "message", "count", "first", "last", "committed", "node", "position", "key"}
	fields := map[string]bool{}
	for _, e := range events {
		for _, f := range e.GetFields() {
			fields[f.GetName()] = true
		}
	}
	column := map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		column[name] = len(header)
		header = append(header, "fields."+name)
	}
	rows := [][]string{header}
	for _, e := range events {
		row := append(make([]string, 0, len(header)),
			sheetTime(happenedAt(e)), e.GetSeverity(), e.GetSource(), e.GetPath(), e.GetName(), e.GetMessage(), strconv.FormatUint(max(e.GetCount(), 1), 10),
			sheetTime(e.GetFirst()), sheetTime(e.GetLast()), sheetTime(e.GetCommitted()), e.GetNode(), e.GetPosition(), e.GetKey())
		row = row[:len(header)]
		for _, f := range e.GetFields() {
			text := cli.ValueText(f.GetType(), f.GetValue())
			if f.GetType() == model.TypeTime.String() {
				text = sheetTime(text)
			}
			if f.GetType() == model.TypeBytes.String() {
				text = sheetBytes(text)
			}
			row[column[f.GetName()]] = text
		}
		rows = append(rows, row)
	}
	return rows
}

// saveCounts writes counts as a file.
func saveCounts(c *cli.Invocation, q *apiv1.CountRequest, counts []*apiv1.EventCount, format string) error {
	if format == formatLines {
		for _, group := range counts {
			if err := c.PrintJSON(countForm(group)); err != nil {
				return err
			}
		}
		return nil
	}
	rows := [][]string{countRow(q, "count", "time", q.GetBy(), []string{"least", "median", "most_of_ten", "most_of_hundred", "most"})}
	for _, group := range counts {
		rows = append(rows, countRow(q, strconv.FormatUint(group.GetCount(), 10), sheetTime(group.GetTime()), group.GetValue(), sizesText(group.GetSizes(), -1)))
	}
	return cli.WriteSheet(c.Out, rows)
}

// sheetBytes turns base64 into hexadecimal, in which an address can be recognized. The prefix keeps
// a spreadsheet from reading it as a number.
func sheetBytes(encoded string) string {
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(raw) == 0 {
		return encoded
	}
	return "0x" + hex.EncodeToString(raw)
}

// sheetTime formats a time in UTC for spreadsheets. It drops fractions of a second, because a
// spreadsheet would then show only the time of day.
func sheetTime(instant string) string {
	at, err := model.ParseTime(instant)
	if err != nil || at == 0 {
		return instant
	}
	return at.Std().UTC().Format(time.DateTime)
}
