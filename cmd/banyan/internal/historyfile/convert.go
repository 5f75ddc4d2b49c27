package historyfile

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"banyan/internal/units"
	"banyan/model"
)

// convert applies a row's factor to a number, and converts it to the variable's unit. inCell is the unit
// that stands beside the number, if any.
func (r *reader) convert(row []model.Cell, value model.Value, inCell string) (model.Value, error) {
	if value.Type() != model.TypeFloat64 && value.Type() != model.TypeInt64 {
		return value, nil
	}
	unit := r.Unit
	if r.unit >= 0 || inCell != "" {
		if unit = inCell; unit == "" {
			unit = row[r.unit].Text
		}
		if unit != "" && unit != "-" {
			r.firstUnit = cmp.Or(r.firstUnit, unit)
		}
		changes := unit != "" && unit != r.firstUnit
		if r.VariableUnit == "" && changes {
			return value, invalidRow(row, "the unit changes from %.20q to %.20q, and the variable has none to convert to: give --unit to take the numbers as they are", r.firstUnit, unit)
		}
	}
	if unit == "" || unit == "-" || r.VariableUnit == "" {
		unit = r.VariableUnit
	}
	if unit == r.VariableUnit && r.factor < 0 && value.Type() == r.Type {
		return value, nil
	}

	n := value.Float64() + float64(value.Int64())
	if r.factor >= 0 {
		factor, err := r.table.Value(model.TypeFloat64, r.factor, row[r.factor].Text)
		if err != nil || factor.IsNone() {
			return value, invalidRow(row, "the factor %.20q is not a number (see --ignore)", row[r.factor].Text)
		}
		n *= factor.Float64()
	}
	from := unit
	if size, rest, _ := strings.Cut(unit, " "); unit == r.Unit && r.unitIsGiven { // like "0.1 kWh"
		if scale, err := strconv.ParseFloat(size, 64); err == nil && scale > 0 {
			n, from = n/(1/scale), rest
		}
	}
	from = cmp.Or(spelledUnit(from), from)
	n, ok := units.Convert(n, from, cmp.Or(spelledUnit(r.VariableUnit), r.VariableUnit))
	if !ok {
		return value, invalidRow(row, "the file's unit %.20q cannot be converted to the variable's, %q: if that is not the unit of the numbers, give it with --unit", unit, r.VariableUnit)
	}
	if unit != r.VariableUnit && units.Compatible(from, "K") {
		n = math.Round(n*1e9) / 1e9 // 32 °F would not be quite 0 °C
	}
	if unit != r.VariableUnit {
		r.note("Values are converted from " + unit + " to " + r.VariableUnit + ".")
	}

	if r.Type == model.TypeFloat64 {
		return model.Float64(n), nil
	}
	if math.Abs(n-math.Round(n)) > 1e-6 || max(math.Abs(n), math.Abs(float64(value.Int64()))) >= 1<<53 {
		return value, invalidRow(row, "%s %s is not a whole number of %s that can be stored exactly", value, unit, r.VariableUnit)
	}
	return model.Int64(int64(math.Round(n))), nil
}
