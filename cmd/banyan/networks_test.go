package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/waittest"
)

// TestHeavyReferenceNetworks runs the page of each reference network on real processes. Like a
// reader, it repeats a command until the network has caught up and the output is what the page says.
func TestHeavyReferenceNetworks(t *testing.T) {
	files, err := filepath.Abs("../../topologies")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"role-distribution", "event-management", "smart-city", "multi-segment", "iot-cloud", "digital-enterprise"} {
		t.Run(name, func(t *testing.T) {
			page, err := os.ReadFile("../../docs/networks/" + name + ".md")
			steps := stepsOf(string(page))
			if err != nil || len(steps) == 0 {
				t.Fatalf("the page has no commands: %v", err)
			}
			sh := startShell(t)
			sh.do(t, step{command: fmt.Sprintf("ln -s '%s' topologies", files)})
			for _, s := range steps {
				sh.eventually(t, s)
			}
		})
	}
}

func (s *shell) eventually(t *testing.T, step step) {
	t.Helper()
	fails := len(step.prints) > 0 && strings.HasPrefix(step.prints[len(step.prints)-1], "banyan:")
	waittest.Eventually(t, func() error {
		if _, err := fmt.Fprintf(s.in, "{ %s\n} </dev/null; code=$?; echo; echo '%s' $code\n", step.command, endMark); err != nil {
			t.Fatal(err)
		}
		printed, code := s.read(t, step)
		if (code != "0") == fails && matches(step.prints, printed) {
			return nil
		}
		return fmt.Errorf("line %d: %s\nended with %s and printed\n%s\nthe page says\n%s", step.line, step.command, code, printed, strings.Join(step.prints, "\n"))
	})
}
