package rule

import (
	"strings"
	"testing"

	"banyan/devices/profiles"
)

func TestDependenciesAreFollowedThroughPassingChecks(t *testing.T) {
	rules := map[string]*Rule{}
	for name, parents := range map[string]string{"fan": "supply,gone", "supply": "mains", "mains": ""} {
		rules[name] = &Rule{Check: &Check{DeviceCheck: &profiles.DeviceCheck{Name: name, DependsOn: parents}}}
	}
	var m Memory
	failing := "mains"
	find := func(name string) (*Rule, bool) { return rules[name], name == failing }
	if got := rules["fan"].HeldBack(&m, 1, find); !strings.Contains(got, "depends on mains") {
		t.Errorf("while mains fails: %q", got)
	}
	failing = ""
	if first, second := rules["fan"].HeldBack(&m, 2, find), rules["fan"].HeldBack(&m, 3, find); !strings.Contains(first, "waits") || second != "" {
		t.Errorf("afterwards: %q, then %q", first, second)
	}
}
