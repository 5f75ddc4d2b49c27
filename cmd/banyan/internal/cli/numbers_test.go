package cli

import (
	"testing"

	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestReadableNumbers(t *testing.T) {
	for _, test := range []struct {
		typ        string
		value      any
		unit, want string
	}{
		{"float64", 99.99999999999294, "%", "100 %"},
		{"float64", 0.30000000000000004, "", "0.3"},
		{"float64", -21.456789, "°C", "-21.4568 °C"},
		{"float64", 123456789.4, "kWh", "123456789 kWh"},
		{"float64", 1200000.0, "", "1200000"},
		{"float64", 1.23456789e-9, "A", "1.23457e-09 A"},
		{"float64", "NaN", "B", "NaN B"},
		{"float64", 999999.0, "B/s", "1.0 MB/s"},
		{"int64", "25273536512", "B", "25.3 GB"},
		{"int64", "512", "B", "512 B"},
		{"int64", "9007199254740993", "", "9007199254740993"},
		{"duration", "1h2m3.456789s", "", "1h2m3s"},
		{"duration", "12.345678ms", "", "12.35ms"},
		{"string", "3.14159265358979", "", "3.14159265358979"},
		{"none", nil, "B", "-"},
	} {
		value, err := structpb.NewValue(test.value)
		if err != nil {
			t.Fatal(err)
		}
		if got := (Reading{&apiv1.Reading{Type: test.typ, Value: value, Unit: test.unit}}).Text(); got != test.want {
			t.Errorf("%v %s is shown as %q, want %q", test.value, test.unit, got, test.want)
		}
	}
}

func TestSettingsAreShownExactly(t *testing.T) {
	setting := Reading{&apiv1.Reading{Type: "int64", Value: structpb.NewStringValue("1048577"), Unit: "B", Revision: "1-0@1"}}
	if got := setting.Text(); got != "1048577 B" {
		t.Errorf("a setting is shown as %q", got)
	}
}
