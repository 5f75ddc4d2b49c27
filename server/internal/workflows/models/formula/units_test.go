package formula

import (
	"fmt"
	"strings"
	"testing"
)

// TestUnits has each input name its own numbers and units.
func TestUnits(t *testing.T) {
	for text, want := range map[string]string{
		`x [kW] = sum(values("800 W, 12 kW"))`:                             "= 12.8",
		`x [kW] = sum(values("800 W, 200 W"))`:                             "= 1",
		`x [kW] = sum(values("800 W, 200 W")) / 1000`:                      "= 1",
		`x [kW] = value("800 W") / 1000 + value("12 kW")`:                  "= 12.8",
		`x [W] = value("12 kW") - value("800 W")`:                          "= 11200",
		`x [kW] = max(value("800 W") - 500, 0)`:                            "= 0.3",
		`x [kW] = sum(values("800 W, 200 W").filter(p, p > 500))`:          "= 0.8",
		`x [kW] = sum(values("800 W, 200 W").map(p, p / 1000))`:            "= 1",
		`x [kW] = value("1 V") > 0 ? value("800 W") : value("2 kW")`:       "= 0.8",
		`x [kW] = value("3 kW") + value("2")`:                              "= 5",
		`x [kW] = sum(values("3, 2"))`:                                     "= 5",
		`x [W] = value("230 V") * value("2 A")`:                            "= 460",
		`x [m³] = sum(values("500 l, 2 m3"))`:                              "= 2.5",
		`x [°C] = avg(values("20 °C, 86 °F"))`:                             "= 25",
		`x [°F] = max(values("20 °C, 30 °C"))`:                             "= 86",
		`x [K] = value("20 °C") + 273.15`:                                  "= 293.15",
		`x [K] = value("70 °C") - value("50 °C")`:                          "= 20",
		`x [pumps] = count(values("800 W, 2 bar"))`:                        "= 2",
		`x [pumps] = count(values("800 W, 2 W").filter(p, p > 5))`:         "= 1",
		`x = value("800 W") > value("12 kW") ? 1 : 0`:                      "= 0",
		`x [kW] = sum(values("800 W, 12 kWh"))`:                            "combines W with kWh, which cannot",
		`x [kW] = sum(values("800, 12 kW"))`:                               "without a unit",
		`x [kWh] = sum(values("1 kW, 12 kW"))`:                             "cannot be converted to kWh",
		`x [kW] = sum(values("800 W, 12 kW")) / 1000`:                      "on a line of its own",
		`x = sum(values("800 W, 12 kW"))`:                                  "on a line of its own",
		`x = count(values("800 W, 12 kW").filter(p, p > 100)) > 0 ? 1 : 0`: "on a line of its own",
	} {
		all, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := computeWithUnits(t, &all[0]); got != want && (want[0] == '=' || !strings.Contains(got, want)) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func computeWithUnits(t *testing.T, f *Formula) string {
	values, given := make([]any, len(f.Inputs)), make([][]string, len(f.Inputs))
	for i, in := range f.Inputs {
		var list []float64
		for item := range strings.SplitSeq(in.Text, ",") {
			number, unit := 0.0, ""
			_, _ = fmt.Sscan(item, &number, &unit) // it may have no unit
			list, given[i] = append(list, number), append(given[i], unit)
		}
		if values[i] = list; in.Sort == Value {
			values[i] = list[0]
		}
	}
	unit, err := f.Reconcile(values, given)
	if err != nil {
		return err.Error()
	}
	value, err := f.Eval(t.Context(), values)
	if err != nil {
		t.Fatal(err)
	}
	result, err := f.Declared(value.Float64(), unit)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("= %.9g", result)
}
