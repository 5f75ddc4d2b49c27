package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"

	"github.com/twmb/franz-go/pkg/kfake"
)

// TestHeavyReferenceNetworks runs the page of each reference network on real processes. Like a
// reader, it repeats a command until the network has caught up and the output is what the page says.
func TestHeavyReferenceNetworks(t *testing.T) {
	needs.Time(t)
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
			if name == "event-management" {
				sh.do(t, step{command: "fake-kafka &"})
			}
			sh.do(t, step{command: fmt.Sprintf("ln -s '%s' topologies", files)})
			for _, s := range steps {
				sh.eventually(t, s)
			}
		})
	}
}

// fakeKafka is the broker that the reader of event-management provides. It is a command, because the
// page's shell has a network of its own, and it ends with that shell.
func fakeKafka() {
	kfake.MustCluster(kfake.Ports(9092), kfake.SeedTopics(12, "logs"))
	select {}
}

func (s *shell) eventually(t *testing.T, step step) {
	t.Helper()
	fails := step.showsError()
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
