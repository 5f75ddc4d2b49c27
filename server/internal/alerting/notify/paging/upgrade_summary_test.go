package paging

import (
	"testing"

	"banyan/server/internal/alerting/notify/message"
)

func TestFindingsOfNewChecksShareAGroup(t *testing.T) {
	policy := Policy{GroupBy: []string{"alert"}}
	key := func(id, afterUpgrade string) string {
		return policy.groupKey(&message.Alert{ID: id, Labels: map[string]string{"check": "filesystem", "after_upgrade": afterUpgrade}})
	}
	if key("a", "true") != key("b", "true") {
		t.Error("two findings after an upgrade are sent apart")
	}
	if key("a", "") == key("b", "") || key("a", "") == key("b", "true") {
		t.Error("another alert is not grouped as the route says")
	}
}
