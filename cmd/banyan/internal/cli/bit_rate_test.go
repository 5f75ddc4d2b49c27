package cli

import (
	"slices"
	"testing"
)

func TestBitRatesSortByValue(t *testing.T) {
	rates := &Table{}
	rates.Add("IN")
	for _, rate := range []*float64{new(999.9e6), nil, new(12.345e3), new(0.0), new(980e6), new(2e6)} {
		rates.Add(BitRate(rate))
	}
	rates.sortBy(0, true)
	want := []string{"IN", "1 Gbit/s", "980 Mbit/s", "2 Mbit/s", "12.3 kbit/s", "0 bit/s", "-"}
	if got := slices.Concat(rates.Rows...); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
