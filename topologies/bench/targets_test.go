package main

import (
	"strings"
	"testing"
)

func TestChoose(t *testing.T) {
	chosen, err := choose("p10, E12")
	if err != nil || len(chosen) != 2 || chosen[0].id != "P10" || chosen[1].id != "E12" {
		t.Errorf("got %v, %v", chosen, err)
	}
	// A mistyped ID beside a valid one must not be dropped silently.
	if _, err := choose("P1,P99"); err == nil || !strings.Contains(err.Error(), "P99") {
		t.Errorf("got %v, want an error that names P99", err)
	}
}

func TestComparedTargets(t *testing.T) {
	if want, err := comparedTargets(""); err != nil || len(want) != 4 || !want["P4"] {
		t.Errorf("by default: %v, %v", want, err)
	}
	if want, err := comparedTargets("p4"); err != nil || len(want) != 1 || !want["P4"] {
		t.Errorf("p4: %v, %v", want, err)
	}
	if _, err := comparedTargets("P1,P7"); err == nil {
		t.Error("P7 is accepted, although it would not be measured")
	}
}
