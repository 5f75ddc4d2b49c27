package main

import (
	"strings"
	"testing"

	"banyan/cmd/banyan/internal/cli"
)

func TestDurationFlagsTakeDays(t *testing.T) {
	for command, flag := range map[string]string{"queue put": "delay", "queue take": "reserve", "events count": "every", "get": "timeout"} {
		cmd, _, err := newRoot(&cli.Invocation{}).Find(strings.Fields(command))
		if err == nil {
			err = cmd.ParseFlags([]string{"--" + flag, "2d"})
		}
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		if got := cmd.Flag(flag).Value.String(); got != "48h0m0s" {
			t.Errorf("%s --%s 2d is %s", command, flag, got)
		}
	}
}
