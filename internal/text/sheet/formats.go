package sheet

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

var (
	formatLiterals = regexp.MustCompile(`"[^"]*"|\[[^\]]*\]|\\.|_.|(?i:general)`)
	elapsedFormat  = regexp.MustCompile(`^(?i)\[h+\]`)
	paddedNumber   = regexp.MustCompile(`^0\d+$`)
	// formatToken matches one part of a format. It captures quoted text, an escaped character,
	// the commas that end a number, and any other character that is shown as it is.
	formatToken = regexp.MustCompile(`"([^"]*)"|\\(.)|\[[^\]]*\]|[_*].|(?i:general|e[-+])|[\d#?.,/@]*[\d#?./@](,*)|(.)`)
)

// value returns the text for a cell whose displayed and stored values differ. A number keeps the
// digits that its format hides. A date, which is stored as a number, is written in ISO 8601.
func (w workbook) value(sheet string, x, y int, stored, shown string) string {
	n, err := strconv.ParseFloat(stored, 64)
	switch {
	case err != nil:
		return stored
	case shown == "TRUE" || shown == "FALSE":
		return shown
	case paddedNumber.MatchString(shown) && n == math.Trunc(n):
		return shown
	}

	format := w.format(sheet, x, y)
	codes := strings.ToLower(formatLiterals.ReplaceAllString(format, ""))
	isTimeOfDay := n < 2 && strings.ContainsAny(codes, "hs") && !strings.ContainsAny(codes, "yd")
	switch {
	case n >= 0 && (isTimeOfDay || elapsedFormat.MatchString(format)):
		hours, rest := math.Modf(n * 24)
		at := time.Time{}.Add(time.Duration(rest * float64(time.Hour))).Round(w.precision)
		return fmt.Sprintf("%02.0f:%s", hours+float64(at.Hour()), at.Format("04:05.999"))
	case strings.ContainsAny(codes, "ydhs"):
		at, err := excelize.ExcelDateToTime(math.Floor(n), w.from1904)
		switch at = at.Add(time.Duration((n - math.Floor(n)) * float64(24*time.Hour))).Round(w.precision); {
		case err != nil:
			return numberText(n)
		case n < 1:
			return at.Format(time.TimeOnly + ".999")
		case n == math.Trunc(n):
			return at.Format(time.DateOnly)
		}
		return at.Format(time.DateTime + ".999")
	case w.units:
		if unit, factor := unitOf(format); unit != "" {
			return numberText(n*factor) + " " + unit
		}
	}
	if strings.Trim(stored, "-0123456789") == "" {
		return stored
	}
	return numberText(n)
}

// numberText writes a number with the 15 digits that spreadsheets count.
func numberText(n float64) string {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 15, 64), 64)
	return strconv.FormatFloat(n, 'f', -1, 64)
}

// unitOf returns the text that a format shows beside a number, and the factor of the number that it
// shows. Only the first section counts, so that all cells with one format have one unit.
func unitOf(format string) (unit string, factor float64) {
	factor = 1
	for _, token := range formatToken.FindAllStringSubmatch(format, -1) {
		if token[0] == ";" {
			break
		}
		if token[0] == "%" {
			factor *= 100
		}
		factor /= math.Pow(1000, float64(len(token[3])))
		unit += token[1] + token[2] + token[4]
	}
	return strings.Trim(unit, " \u00a0\u202f+-()"), factor
}

// hasUnshownUnit reports whether a cell that the library shows as stored is a number with a unit. The library
// does not apply every format, such as General" Wh".
func (w workbook) hasUnshownUnit(sheet string, x, y int, stored string) bool {
	if _, err := strconv.ParseFloat(stored, 64); err != nil {
		return false
	}
	if unit, _ := unitOf(w.format(sheet, x, y)); unit == "" {
		return false
	}
	name, _ := excelize.CoordinatesToCellName(x+1, y+1) // of a cell that exists
	kind, err := w.GetCellType(sheet, name)
	return err == nil && (kind == excelize.CellTypeUnset || kind == excelize.CellTypeNumber)
}

// format returns the number format of a cell.
func (w workbook) format(sheet string, x, y int) string {
	name, _ := excelize.CoordinatesToCellName(x+1, y+1) // of a cell that exists
	index, err := w.GetCellStyle(sheet, name)
	if err != nil {
		return ""
	}
	if _, known := w.formats[index]; !known {
		w.formats[index] = w.styleFormat(index)
	}
	return w.formats[index]
}

// styleFormat returns the number format of a style. For a built-in one, it returns a format of the same sort.
func (w workbook) styleFormat(index int) string {
	style, err := w.GetStyle(index)
	if err != nil {
		return ""
	}

	id := style.NumFmt // ECMA-376 part 1, section 18.8.30
	within := func(first, last int) bool { return id >= first && id <= last }
	isEastAsianDate := within(27, 36) || within(50, 58)
	switch {
	case style.CustomNumFmt != nil:
		return *style.CustomNumFmt
	case within(9, 10):
		return "0%"
	case id == 46:
		return "[h]:mm:ss"
	case within(18, 21), within(45, 47):
		return "h:mm:ss"
	case within(14, 22), isEastAsianDate:
		return "yyyy-mm-dd"
	}
	return ""
}
