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
