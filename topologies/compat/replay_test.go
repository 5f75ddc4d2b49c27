package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"banyan/internal/testing/needs"
)

// TestReplayWithARelease has a released node as the relay, and as the site.
func TestReplayWithARelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	const want = `partial +1 +0 `
	for _, roles := range [][2]version{{release, current}, {current, release}} {
		relay, site := newPair(t, roles[0], roles[1])
		top := newNode(t, current, "top")
		relay.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "configure")
		site.cli("set", "/system:accept_fleet", "true")

		const file = `contexts: {/alerts/new: {kind: alert, settings: {watch: "/devices/*:setpoint", when: "true"}}}`
		if err := os.WriteFile(filepath.Join(top.home, "new.yaml"), []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			out, err := current.run(top.home, "", "fleet", "try", "new", "--sites", "/north/sites/*", "--file", "new.yaml")
			if !regexp.MustCompile(`/north/sites/site +` + want).MatchString(out) {
				return fmt.Errorf("want %s in %s: %w", want, out, err)
			}
			return nil
		})
	}
}
