package historyfile

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
	"banyan/proto/apiv1"
)

// maxText is the longest text that a node records. It is checked here too, so that no request fails
// after others were stored.
const maxText = 1024

// The placeholders that spreadsheets and historians write instead of a number, in lower case.
var (
	noValues  = []string{"-", "--", "---", "–", "n/a", "na", "nan", "#n/a", "#nv", "null", "(null)", `\n`, "no data", "pt created", "unavailable", "unknown"}
	badValues = []string{"#div/0!", "#value!", "#wert!", "#ref!", "#num!", "bad", "bad input", "i/o timeout", "comm fail", "shutdown", "scan off", "intf shut", "calc failed", "out of serv", "not connect"}
)

// readValue returns a row's value in the variable's unit. If the row has no value, it also sets the
// quality of wire to gap or bad.
func (r *reader) readValue(row []model.Cell, wire *apiv1.HistorySample) (value model.Value, err error) {
	text := row[r.value].Text
	if level := r.Statuses[text]; (level == gap || level == bad) && errorCode.MatchString(text) {
		wire.Quality, text = level, ""
	}
	text, unit := r.cutUnit(text)
	isGood := cmp.Or(wire.GetQuality(), good) == good
	switch lower := strings.ToLower(text); {
	case text == "", r.Type != model.TypeString && slices.Contains(noValues, lower):
	case r.Type != model.TypeString && slices.Contains(badValues, lower):
		wire.Quality, isGood = bad, false
	default:
		value, err = r.parseValue(r.Type, text)
		mayConvert := r.Unit+unit != "" || r.unit >= 0 || r.factor >= 0
		if err != nil && r.Type == model.TypeInt64 && mayConvert { // 1.5 kWh is a whole number of Wh
			value, err = r.parseValue(model.TypeFloat64, text)
		}
	}
	switch {
	case errors.Is(err, model.ErrAmbiguousNumber):
		return value, invalidRow(row, "%.40q is ambiguous: %w. Give --decimal point or --decimal comma", text, model.ErrAmbiguousNumber)
	case err != nil && wire.GetQuality() == bad: // in a bad row, the cell may describe the error
		return model.Value{}, nil
	case err != nil:
		return value, invalidRow(row, "%w", err)
	case len(value.Text())+len(value.Bytes()) > maxText:
		return value, invalidRow(row, "the value is longer than %d bytes", maxText)
	case value.IsNone() && isGood:
		wire.Quality = gap
	}
	return r.convert(row, value, unit)
}

var (
	numberWithUnit = lazyregexp.New(`^([-+−]?[\d.,' ]*\d)[ \x{a0}]?([^\d\s.,]\S*)$`)
	errorCode      = lazyregexp.New(`^-[679]999+(?:[.,][09]+)?$`)
)

// cutUnit splits a cell like "980 W" or "45%". Any other text is returned as number.
func (r *reader) cutUnit(text string) (number, unit string) {
	if r.Type == model.TypeString || strings.Trim(text, "-0123456789.,") == "" {
		return text, ""
	}
	if m := numberWithUnit.FindStringSubmatch(text); m != nil && (m[2] == r.VariableUnit || spelledUnit(m[2]) != "") {
		return m[1], m[2]
	}
	return text, ""
}

// checkErrorCodes asks about a lowest value such as -9999, which loggers write for a missing reading.
func (r *reader) checkErrorCodes() error {
	var lowest []model.Cell
	least := 0.0
	for _, row := range r.rows {
		if text := row[r.value].Text; strings.HasPrefix(text, "-") && r.Statuses[text] == "" {
			if n, _ := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64); n < least { // any other is 0
				lowest, least = row, n
			}
		}
	}
	if lowest != nil && errorCode.MatchString(lowest[r.value].Text) {
		text := lowest[r.value].Text
		r.ask(invalidRow(lowest, "%s may stand for a missing reading: give --status=%s=gap, or --status=%s=good if it is one", text, text, text))
	}
	return nil
}

func (r *reader) parseValue(t model.Type, text string) (model.Value, error) {
	if r.Decimal == "" {
		return r.table.Value(t, r.value, text)
	}

	// Sheet.Value resolves an ambiguous number from the other numbers in its column. To force the
	// decimal separator, use a sheet whose only number has that separator.
	example := map[string]string{"point": "0.5", "comma": "0,5"}[r.Decimal]
	return (&model.Sheet{Rows: [][]model.Cell{{{Text: example}}}}).Value(t, 0, text)
}
