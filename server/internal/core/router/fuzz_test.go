package router

import (
	"testing"

	"banyan/model"
)

func FuzzExplainQuestion(f *testing.F) {
	f.Add("/devices/pump:setpoint", "operate")
	f.Add("/", "none")
	f.Fuzz(func(t *testing.T, address, right string) {
		if _, need, err := readQuestion(address, right); err == nil && (need == model.RightNone) != (right == "") {
			t.Errorf("%q was read as %v", right, need)
		}
	})
}
