package historyfile

import (
	"strings"
	"testing"
)

func TestAUnitInTheNameOfAColumnCounts(t *testing.T) {
	for _, c := range [][3]string{
		{"Wh", "kWh", "=5.5"}, {"Energy_Wh", "kWh", "=5.5"}, {"energy_wh", "kWh", "=5.5"}, {"Energie in kWh", "MWh", "=5.5"}, {"Leistung in W", "kW", "=5.5"},
		{"Energy/Wh", "kWh", "=5.5"}, {"Flow l/h", "m³/h", "=5.5"}, {"KWH", "kWh", "=5500"}, {"Hall A", "kWh", "=5500"}, {"Energy Wh", "", "=5500"},
		{"Phase W", "kW", "with --unit"}, {"Load kW", "kWh", "with --unit"},
		{"Energy （Wh）", "kWh", "=5.5"}, {"Power ㎾", "MW", "=5.5"}, {"Energy (K Wh)", "Wh", "with --unit"}, {"Energy k Wh", "Wh", "with --unit"}, {"Gas (m³)", "m³", "=5500"},
		{"Energy (0.1 kWh)", "kWh", "with --unit"}, {"Energy [kWh x1000]", "kWh", "with --unit"}, {"Use (1.8.0 Wh)", "kWh", "=5.5"}, {"Sun (W/m²)", "W/m²", "=5500"},
		{"Gas_Therms", "kWh", "with --unit"}, {"Usage CCF", "m³", "with --unit"}, {"Heat in Mcal", "kWh", "with --unit"}, {"Water gal", "gal", "=5500"},
		{"Water Liter", "m³", "=5.5"}, {"Watt hours", "kWh", "=5.5"}, {"Power Watts", "kW", "=5.5"}, {"Энергия Вт·ч", "kWh", "=5.5"}, {"Énergie (en Wh)", "kWh", "=5.5"},
	} {
		if got := read("time,"+c[0]+"¶2025-11-13,5500", Options{VariableUnit: c[1]}); !strings.HasSuffix(got, c[2]) {
			t.Errorf("%s into %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestExportsOfOtherProducts(t *testing.T) {
	for _, c := range []struct {
		source string
		o      Options
		want   string
	}{
		{"entity_id,state,last_changed¶s.a,5,2025-11-13T01:00:00.000Z¶s.a,unavailable,2025-11-13T02:00:00.000Z¶s.b,7,2025-11-13T03:00:00.000Z", Options{Tag: "s.a"}, "11-13T01:00=5 11-13T02:00=/gap"},
		{"itemid,clock,value,ns¶42,1762995600,5,123¶42,1762999200,6,4", Options{}, "11-13T01:00=5 11-13T02:00=6"},
		{"tagid,intvalue,floatvalue,dataintegrity,t_stamp¶1,,5,192,1762995600000¶1,,6,0,1762999200000", Options{Column: "floatvalue"}, "11-13T01:00=5 11-13T02:00=6/bad"},
		{"Tag,Timestamp,Value,Questionable¶A,13-Nov-25 01:00:00,5,False¶A,13-Nov-25 02:00:00,6,True", Options{}, "11-13T01:00=5 11-13T02:00=6/uncertain"},
		{"VarName;TimeString;VarValue;Validity;Time_ms¶E;13.11.2025 01:00:00;5;1;45974041666¶E;13.11.2025 02:00:00;0;0;45974083333", Options{}, "11-13T01:00=5 11-13T02:00=0/bad"},
		{"time,value¶-,-¶2025-11-13 01:00,5¶2025-11-13 02:00,6¶Total,11", Options{VariableUnit: "kWh"}, "11-13T01:00=5 11-13T02:00=6"},
	} {
		if got := read(c.source, c.o); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.source, got, c.want)
		}
	}
}
