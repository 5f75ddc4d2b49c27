package model

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestFormChecksRanges(t *testing.T) {
	form := Form{{Setting: "wait", Min: "1s", Max: "2d"}, {Setting: "level", Min: "-1", Max: "1"}, {Setting: "free"}}
	for _, c := range []struct {
		setting string
		value   Value
		refusal string
	}{
		{"wait", Duration(time.Second), ""},
		{"wait", Duration(48 * time.Hour), ""},
		{"wait", Value{}, ""},
		{"wait", Duration(-time.Hour), "-1h0m0s is outside of 1s to 2d"},
		{"level", Int64(-1), ""},
		{"level", Int64(2), "2 is outside of -1 to 1"},
		{"level", Float64(-0.5), ""},
		{"level", Float64(math.NaN()), "outside"},
		{"free", Int64(7), ""},
	} {
		err := form.Check(c.setting, c.value)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s=%s: got %v, want %q", c.setting, c.value, err, c.refusal)
		}
	}
}
