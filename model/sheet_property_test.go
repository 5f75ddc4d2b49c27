package model_test

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

var tableHeader = []string{"name", "room", "port", "weight"}

// layouts are the rows above the header, below it and below the table. None of them is a row of the table.
var layouts = map[string]struct{ above, units, below [][]string }{
	"plain":   {},
	"title":   {above: [][]string{{"Inventory of May"}, {""}}},
	"account": {above: [][]string{{"Customer", "A. Example"}, {"Account", "12345"}}},
	"groups":  {above: [][]string{{"Device", "", "Values", ""}}},
	"units":   {units: [][]string{{"", "", "", "(kg)"}}},
	"footer":  {below: [][]string{{"Total", "", "", "12"}, {""}, {"Printed: 3 May"}}},
}

func randomRows(random *rand.Rand, n int) (rows [][]string) {
	rooms := []string{"", "Hall", "Köln, Süd", "a;b", "a|b", `19" rack`, "two\nlines", "-80 freezer", "=A1", "'=A1", "Store; -20 C", "東京", "Total"}
	for i := range n {
		rows = append(rows, []string{fmt.Sprint("sw", i), rooms[random.IntN(len(rooms))], fmt.Sprint(random.IntN(65536)), fmt.Sprintf("%d,%d", random.IntN(100), random.IntN(10))})
	}
	return rows
}

// writeRows writes CSV. If isPadded, all rows are as wide as the table, as a spreadsheet saves them.
func writeRows(t testing.TB, rows [][]string, separator rune, hasCRLF, isPadded bool) string {
	var text strings.Builder
	w := csv.NewWriter(&text)
	w.Comma, w.UseCRLF = separator, hasCRLF
	for _, row := range rows {
		cells := make([]string, len(row), len(tableHeader))
		for i := range row {
			cells[i] = model.EscapeFormula(row[i])
		}
		if isPadded {
			cells = cells[:cap(cells)]
		}
		if err := w.Write(cells); err != nil {
			t.Fatal(err)
		}
	}
	w.Flush()
	return text.String()
}

func TestWrittenTablesComeBack(t *testing.T) {
	random := seedtest.Rand(t)
	for _, n := range []int{1, 2, 3, 1 + random.IntN(30), 1 + random.IntN(300), 1 + random.IntN(5000), 5000} {
		rows := randomRows(random, n)
		for _, separator := range ",;\t|" {
			for name, l := range layouts {
				hasCRLF, isPadded := random.IntN(2) == 0, random.IntN(2) == 0
				text := writeRows(t, slices.Concat(l.above, [][]string{tableHeader}, l.units, rows, l.below), separator, hasCRLF, isPadded)
				extra := slices.DeleteFunc(slices.Concat(l.above, l.units, l.below), func(row []string) bool { return strings.Join(row, "") == "" })
				for _, wanted := range [][]string{nil, {"name", "weight"}} {
					s, err := model.ParseSheet(text, wanted)
					if err != nil || len(s.LeftOut) != len(extra) || !hasRows(s, rows) {
						t.Fatalf("%s, %d rows, wanted %q: header %v, %d rows, left out %v, %v in\n%.300s", name, n, wanted, s.Header, len(s.Rows), s.LeftOut, err, text)
					}
				}
			}
		}
	}
}

func hasRows(s *model.Sheet, rows [][]string) bool {
	return slices.Equal(s.Find("name"), []int{0}) && slices.EqualFunc(s.Rows, rows, func(got []model.Cell, want []string) bool {
		return s.Fit(got) && slices.EqualFunc(got, want, func(c model.Cell, text string) bool { return c.Text == text })
	})
}

// BenchmarkParseSheet shows that time and memory grow in proportion to the rows.
func BenchmarkParseSheet(b *testing.B) {
	for _, n := range []int{5000, 50_000, 500_000} {
		rows := slices.Concat(layouts["account"].above, [][]string{tableHeader}, randomRows(rand.New(rand.NewPCG(1, 1)), n), layouts["footer"].below)
		text := writeRows(b, rows, ';', true, true)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if s, err := model.ParseSheet(text, nil); err != nil || len(s.Rows) != n {
					b.Fatal(len(s.Rows), err)
				}
			}
		})
	}
}
