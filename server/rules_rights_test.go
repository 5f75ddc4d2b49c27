package server

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestRulesNeedSightOfAllEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNamed(t, "site")
	(&linkedNode{Node: n.Node, t: t}).confinedUser("eva", rule("/devices/vault/**", model.RightNone), rule("/**", model.RightAdminister))
	eva := n.login("eva", "correct horse")
	n.ok(n.token, "create /rules/old rule", "when=false")

	for line, argument := range map[string]string{
		"create /rules/a rule": "when=true", "set /rules/old:when": "true",
		"call /rules:test": "when=true", "call /rules:test_processor": "when=true",
	} {
		if _, refusal := n.command(eva, line, argument); !strings.Contains(refusal, "needs view on /**") {
			t.Errorf("%s: %q", line, refusal)
		}
	}
	n.ok(eva, "set /rules/old:enabled", "false")
}
