package compat

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/needs"
	"banyan/internal/waittest"
)

// TestWindowOfAnOlderSiteDoesNotEndHalfway asks to end one occurrence of a window that a site of the release also has.
func TestWindowOfAnOlderSiteDoesNotEndHalfway(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.has(t, "maintenance") {
		t.Log("this is for releases with the command maintenance")
		return
	}
	hq, site := newNode(t, current, "hq"), newNode(t, release, "site")
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/sites/site"), "--export", "/**", "--right", "configure")
	for _, n := range []*node{hq, site} {
		n.cli("create", "/maintenance/daily", "maintenance", "paths=/devices", "at=00:00", "duration=24h")
	}
	waittest.Until(t, "HQ lists both windows", func() bool { return strings.Count(hq.cli("maintenance"), "recurring") == 2 })

	if _, err := current.run(hq.home, "", "maintenance", "end", "daily", "--this-time"); !strings.Contains(fmt.Sprint(err), "runs an earlier release") {
		t.Errorf("ending it this time gives %v", err)
	}
	if got := hq.cli("get", "/maintenance/daily:in_effect"); !strings.HasPrefix(got, "true") {
		t.Errorf("HQ's own window has in_effect %s", got)
	}
}
