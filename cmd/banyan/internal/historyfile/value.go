package historyfile

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/units"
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
	isGood := cmp.Or(wire.GetQuality(), good) == good
	switch lower := strings.ToLower(text); {
	case text == "", r.Type != model.TypeString && slices.Contains(noValues, lower):
	case r.Type != model.TypeString && slices.Contains(badValues, lower):
		wire.Quality, isGood = bad, false
	case r.Decimal != "":
		// Sheet.Value resolves an ambiguous number from the other numbers in its column. To force the
		// decimal separator, use a sheet whose only number has that separator.
		example := map[string]string{"point": "0.5", "comma": "0,5"}[r.Decimal]
		value, err = (&model.Sheet{Rows: [][]model.Cell{{{Text: example}}}}).Value(r.Type, 0, text)
	default:
		value, err = r.table.Value(r.Type, r.value, text)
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
	return r.convert(row, value)
}

// convert converts a number to the variable's unit. The source unit comes from --unit, the unit
// column, the row of units or the header, in that order.
func (r *reader) convert(row []model.Cell, value model.Value) (model.Value, error) {
	if value.Type() != model.TypeFloat64 && value.Type() != model.TypeInt64 {
		return value, nil
	}
	unit := r.Unit
	if unit == "" && r.unit >= 0 {
		if unit = row[r.unit].Text; r.VariableUnit == "" && unit != "" && unit != r.firstFilledCell(r.unit) {
			return value, invalidRow(row, "the unit changes from %.20q to %.20q, and the variable has none to convert to: give --unit to take the numbers as they are", r.firstFilledCell(r.unit), unit)
		}
	} else if unit == "" && r.unitRow != nil {
		unit = strings.Trim(r.unitRow[r.value].Text, "[]()")
	} else if m := bracketed.FindStringSubmatch(r.table.Header[r.value].Text); unit == "" && m != nil {
		unit = m[1]
	} else if unit == "" {
		var certain bool
		if unit, certain = unitInName(r.table.Header[r.value].Text, r.Variable, r.VariableUnit); unit != "" && !certain {
			return value, invalidRow(row, "the column %s may be in %s, and the variable is in %s: give the unit of the numbers with --unit", r.quotedName(r.value), unit, r.VariableUnit)
		}
	}
	unitless := unit == "" || unit == "-" || r.VariableUnit == ""
	if unitless || unit == r.VariableUnit {
		return value, nil
	}
	n, ok := units.Convert(value.Float64()+float64(value.Int64()), unit, r.VariableUnit)
	if !ok {
		return value, invalidRow(row, "the file's unit %.20q cannot be converted to the variable's, %q: if that is not the unit of the numbers, give it with --unit", unit, r.VariableUnit)
	}
	r.note("Values are converted from " + unit + " to " + r.VariableUnit + ".")
	if r.Type == model.TypeFloat64 {
		return model.Float64(n), nil
	}
	if math.Abs(n-math.Round(n)) > 1e-6 || max(math.Abs(n), math.Abs(float64(value.Int64()))) >= 1<<53 {
		return value, invalidRow(row, "%s %s is not a whole number of %s that can be stored exactly", value, unit, r.VariableUnit)
	}
	return model.Int64(int64(math.Round(n))), nil
}

// unitInName returns the unit at the end of a column name, as in "Energy_Wh" or "Energie in MWh",
// unless it is the variable's unit. certain is false if the unit could also be an ordinary word,
// as in "Phase W" or "Level min".
func unitInName(name, variable, variableUnit string) (unit string, certain bool) {
	before := strings.LastIndexAny(name, " _,/")
	if slash := strings.LastIndexAny(name, " _,"); units.Known(name[slash+1:]) { // such as m³/h
		before = slash
	}
	if unit = name[before+1:]; !units.Known(unit) {
		unit = map[string]string{"wh": "Wh", "kwh": "kWh", "mwh": "MWh", "kw": "kW"}[strings.ToLower(unit)]
	}
	if variableUnit == "" || unit == "" || normalizeName(name) == normalizeName(variable) {
		return "", false
	} else if same, _ := units.Convert(1, unit, variableUnit); same == 1 {
		return "", false
	}
	word := utf8.RuneCountInString(unit) == 1 || unit == "min" || unit == "in"
	if word && !units.Compatible(unit, variableUnit) {
		return "", false
	}
	return unit, !word || strings.HasSuffix(name[:before+1], " in ")
}
