package cli

import (
	"slices"
	"testing"
)

func TestTableSorts(t *testing.T) {
	for head, ascending := range map[string][]string{
		"NAME":     {"0", "1.2", "1.10", "5m", "30s", "a", "B", "Gi0", "Gi0/2", "Gi0/03", "Gi0/10", "x99999999999999999999", "x100000000000000000000"},
		"AGE":      {"-5s", "0.5s", "99s", "2m", "47h", "2d"},
		"VALUE":    {"-40 dBm", "-3.5 dBm", "1.25", "1.5", "1e+06", "down", "up"},
		"SEVERITY": {"critical", "error", "warning", "notice", "info"},
	} {
		for _, reverse := range []bool{false, true} {
			want := slices.Clone(ascending)
			if reverse {
				slices.Reverse(want)
			}
			listing := &Table{}
			listing.Add(head)
			listing.Add("-")
			for _, cell := range slices.Backward(want) {
				listing.Add(cell)
			}
			listing.Add("")
			listing.sortBy(0, reverse)
			want = slices.Concat([]string{head}, want, []string{"-", ""})
			if got := slices.Concat(listing.Rows...); !slices.Equal(got, want) {
				t.Errorf("reverse %t: got %q, want %q", reverse, got, want)
			}
		}
	}
}
