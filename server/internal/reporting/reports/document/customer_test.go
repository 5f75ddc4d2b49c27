package document

import (
	"archive/zip"
	"bytes"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"
	"math"
	"os/exec"
	"strings"
	"testing"

	"banyan/internal/testing/needs"

	"github.com/xuri/excelize/v2"
)

func picture(t testing.TB, width, height int) []byte {
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray16(image.Rect(0, 0, width, height))); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestALogoIsASmallRasterImage(t *testing.T) {
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 1440, 8)), nil); err != nil {
		t.Fatal(err)
	}
	if l, err := ParseLogo(photo.Bytes()); err != nil || l.width != logoWidth || l.height != 4 {
		t.Errorf("a JPEG: %v, %v", l, err)
	}
	for want, file := range map[string][]byte{
		"not a PNG or JPEG": []byte("<svg/>"), "damaged": picture(t, 8, 8)[:50], "2049 by 1 pixels": picture(t, 2049, 1),
		"256 KiB": append(picture(t, 8, 8), make([]byte, maxLogoBytes)...),
	} {
		if _, err := ParseLogo(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestEveryFormatForPeopleHasLabelsMarksAChartAndTheLogo(t *testing.T) {
	needs.Program(t, "pdftotext")
	logo, err := ParseLogo(picture(t, 90, 30))
	if err != nil {
		t.Fatal(err)
	}
	d := &Document{
		Title: "Energy", Logo: logo, Labels: map[string]string{"/a:e": "Котельная", "/b:e": "東京"}, Warnings: []string{"Estimated: /a:e."},
		Tables: []*Table{{Title: "Consumption", Columns: []Column{{Name: "counter", Paths: true}, {Name: "amount", Numeric: true, Main: true}}, Rows: []Row{
			{Cells: []any{"/a:e", 12345.0}, Inexact: true}, {Cells: []any{"/b:e", 0.5}},
		}}},
		Charts: []Chart{{Title: "By day", Form: Columns, Categories: []string{"Mon", "Tue", "Wed"}, Series: []Series{{"e", []Point{PointOf(1.0, true), {}, PointOf(2.0, false)}}}}},
	}
	reader := exec.CommandContext(t.Context(), "pdftotext", "-", "-")
	reader.Stdin = bytes.NewReader(render(t, d, "pdf"))
	printed, err := reader.Output()
	if err != nil {
		t.Fatalf("pdftotext (tools/peers installs it): %v", err)
	}
	for format, text := range map[string]string{"pdf": string(printed), "html": string(render(t, d, "html"))} {
		for _, want := range []string{"Estimated: Котельная.", "/b:e", "* 12,345.0", "* Not exact", "By day", "No data", "Estimated or incomplete"} {
			if !strings.Contains(text, want) || strings.Contains(text, "□") || strings.Contains(text, "ZgotmplZ") {
				t.Errorf("%s lacks %q, or has placeholders: %s", format, want, text)
			}
		}
	}
	if !bytes.Contains(render(t, d, "pdf"), []byte("/Subtype /Image")) {
		t.Error("the PDF lacks the logo")
	}
	content := render(t, d, "xlsx")
	book, err := excelize.OpenReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	rows, _ := book.GetRows("Consumption")
	index, _ := book.GetCellStyle("Consumption", "B2")
	if style, err := book.GetStyle(index); err != nil || style.CustomNumFmt == nil || *style.CustomNumFmt != `"* "0.0` {
		t.Errorf("xlsx does not mark the estimate: %v, %v", style, err)
	}
	pictures, _ := book.GetPictures("About", "C1")
	parts, _ := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if _, err := parts.Open("xl/charts/chart1.xml"); err != nil || len(pictures) != 1 || fmt.Sprint(rows) != "[[counter amount label] [/a:e 12345.0 Котельная] [/b:e 0.5 東京]]" {
		t.Errorf("xlsx has %v and %d pictures; its chart: %v", rows, len(pictures), err)
	}
}

func TestAChartStaysWithinItsFrame(t *testing.T) {
	for _, values := range [][]float64{{0, 0}, {-3, 7}, {-2, -1}, {1e-9, 2e-9}, {-math.MaxFloat64, math.MaxFloat64}} {
		for _, form := range []string{Columns, Lines} {
			c := Chart{Form: form, Categories: []string{"a", "b"}, Series: []Series{{"s", []Point{PointOf(values[0], false), PointOf(values[1], false)}}}}
			d := c.draw()
			for _, s := range d.Shapes {
				if !(s.Y >= 0 && s.Y+s.Height <= d.Height && s.X >= 0 && s.X+s.Width <= d.Width+0.01) {
					t.Errorf("%s of %v: %+v", form, values, s)
				}
			}
		}
	}
}

func FuzzParseLogo(f *testing.F) {
	f.Add(picture(f, 3, 2))
	f.Fuzz(func(t *testing.T, file []byte) {
		if logo, err := ParseLogo(file); err == nil {
			d := sample("a")
			d.Logo = logo
			render(t, d, "pdf")
		}
	})
}
