package pricing

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestPricesAsPeopleTypeThem(t *testing.T) {
	for text, want := range map[string]string{
		"0.30 per kWh":                       "[{0.3 kWh  }]",
		"0,305/kWh from 16.1.2027":           "[{0.305 kWh 2027-01-16 }]",
		"1.234,50 EUR per Devices":           "[{1234.5 device  }]",
		"1,234.50 eur / user to 31/12/2027":  "[{1234.5 user  2027-12-31}]",
		"-0.08 per kWh from 01/16/2027;\r\n": "[{-0.08 kWh 2027-01-16 }]",
		"2 per m³ from 01/01/2027":           "[{2 m³ 2027-01-01 }]",
		"1,234 per kWh":                      "1,234 is ambiguous",
		"1.234 per kWh":                      "1.234 is ambiguous",
		"1 per kWh from 01/02/2027":          "01/02/2027 is ambiguous",
		"1 per kWh from 16.01.27":            "is not a date",
		"1 per kWh from 2027-02-30":          "is not a date",
		"1 USD per kWh":                      "not in the list's currency",
		"€1 per kWh":                         "is not a number",
		"1e9 per kWh":                        "is not a number",
		"30 ct per kWh":                      "is not a price",
		"1 per kWh, 2 per user":              "is not a price",
		"0.30":                               "names no unit",
		"1 per kWh; 900 per MWh":             "begins on the same day",
		"1/kWh from 2027-2-1 to 2027-1-1":    "ends before it begins",
	} {
		list, err := Parse("eur", "", text)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(list.Prices)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestAmounts(t *testing.T) {
	const prices = "0.30 per kWh from 2027-01-01; 100 per MWh from 2027-02-01 until 2027-02-28; 1.0050 per user; 2 per GiB"
	for _, c := range []struct {
		currency, day string
		quantity      float64
		unit, want    string
	}{
		{"EUR", "2027-01-31", 1500, "Wh", "0.45"},
		{"EUR", "2027-02-28", 1500, "kWh", "150"},
		{"EUR", "2027-03-01", 1500, "kWh", "450"},
		{"EUR", "2026-12-31", 1500, "kWh", "none"},
		{"EUR", "2027-01-01", 1, "kW", "none"},
		{"EUR", "2027-01-01", 512, "MiB", "1"},
		{"EUR", "2027-01-01", 1, User, "1.01"}, // binary fractions give 1.00
		{"EUR", "2027-01-01", -1, User, "-1.01"},
		{"JPY", "2027-01-01", 100, User, "101"},
		{"KWD", "2027-01-01", 1, User, "1.005"},
	} {
		list, err := Parse(c.currency, "", prices)
		if err != nil {
			t.Fatal(err)
		}
		day, _ := time.Parse(time.DateOnly, c.day)
		got := "none"
		if p := list.Prices.On(day, c.unit); p != nil {
			got = list.Amount(p.Quantity(c.quantity, c.unit), p).String()
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("EUR", "12,50 per month from 1.1.2027", "0.30 per kWh until 2027-01-15; 1,234.5/device")
	f.Fuzz(func(t *testing.T, currency, fee, prices string) {
		list, err := Parse(currency, fee, prices)
		if err != nil {
			return
		}
		for _, p := range list.Prices {
			if p.Unit == "" || p.Value.NumDigits() > 24 {
				t.Errorf("accepted %v", p)
			}
		}
	})
}
