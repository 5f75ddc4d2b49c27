package document

import (
	"bytes"
	"fmt"
	"math"
	"os/exec"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"

	"github.com/xuri/excelize/v2"
)

func sample(texts ...string) *Document {
	t := &Table{Title: "Values", Columns: []Column{{Name: "name"}, {Name: "power", Unit: "kW", Numeric: true, Bar: true}}}
	for i, text := range texts {
		t.Add(i == 0, text, float64(i)-0.5)
	}
	return &Document{Title: texts[0], Missing: []string{"Node berlin did not answer."}, Tables: []*Table{t}}
}

func render(t *testing.T, d *Document, format string) []byte {
	t.Helper()
	content, err := d.Render(format)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestTextStaysText(t *testing.T) {
	d := sample("<script>alert(1)</script>", "=1+1", "\t@SUM(A1)", "a;=2", "007", "東京")
	want := "\uFEFFname,power (kW)\r\n<script>alert(1)</script>,-0.5\r\n'=1+1,0.5\r\n' @SUM(A1),1.5\r\na;'=2,2.5\r\n007,3.5\r\n東京,4.5\r\n" +
		"# Incomplete: Node berlin did not answer.,\r\n"
	if got := string(render(t, d, "csv")); got != want {
		t.Errorf("CSV: got %q, want %q", got, want)
	}
	if page := string(render(t, d, "html")); strings.Contains(page, "<script") || !strings.Contains(page, "<td>&lt;script&gt;") || !strings.Contains(page, "Node berlin") {
		t.Errorf("HTML: %s", page)
	}
	d.Tables[0].Add(false, time.Date(2026, 7, 1, 12, 30, 0, 0, time.FixedZone("", 7200)), int64(math.MaxInt64))
	book, err := excelize.OpenReader(bytes.NewReader(render(t, d, "xlsx")))
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	for cell, want := range map[string]string{"A3": "=1+1", "A6": "007", "A7": "東京", "B2": "-0.5", "A8": "2026-07-01 12:30:00", "B8": "9223372036854775807"} {
		value, _ := book.GetCellValue("Values", cell)
		if formula, _ := book.GetCellFormula("Values", cell); value != want || formula != "" {
			t.Errorf("xlsx %s: got %q with the formula %q, want %q", cell, value, formula, want)
		}
	}
	if first, _ := book.GetRows(book.GetSheetName(0)); !strings.Contains(fmt.Sprint(first), "Incomplete Node berlin") {
		t.Errorf("an incomplete workbook opens with %v", first)
	}
}

func TestThePDFDrawsTextOrSaysThatItCannot(t *testing.T) {
	needs.Program(t, "pdftotext")
	texts := []string{"Zähler (Łódź) \\", "Счётчик Ωμέγα", "東京 😀", "Cafe\u0301", strings.Repeat("long ", 399) + "end"}
	for i := range 100 {
		texts = append(texts, fmt.Sprint("row-", i))
	}
	d := sample(texts...)
	wide := &Table{Title: "Wide", Rows: []Row{{}}}
	for i := range 40 {
		wide.Columns, wide.Rows[0].Cells = append(wide.Columns, Column{Name: "column"}), append(wide.Rows[0].Cells, fmt.Sprint("cell-", i))
	}
	d.Tables = append(d.Tables, wide)
	reader := exec.CommandContext(t.Context(), "pdftotext", "-", "-")
	reader.Stdin = bytes.NewReader(render(t, d, "pdf"))
	text, err := reader.Output()
	if err != nil {
		t.Fatalf("pdftotext (tools/peers installs it): %v", err)
	}
	for _, want := range []string{texts[0], texts[1], "□□ □", "U+6771", "U+1F600", "Café", "end", "row-99", "cell-39", "Node berlin", "Incomplete: see page 1"} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("the PDF lacks %q", want)
		}
	}
}

func TestTexts(t *testing.T) {
	for want, cell := range map[string]any{
		"99.999": Percent(99.99996), "99.900": Percent(99.9), "1200": 1200.0, "0": 0.0, "1e-05": 0.00001, "NaN": math.NaN(), "1m 30s": 90 * time.Second, "1d 1h 0m": 25 * time.Hour,
	} {
		if got := Text(cell); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if _, err := sample(make([]string, MaxRows+1)...).Render("csv"); err == nil {
		t.Error("too many rows are not refused")
	}
}
