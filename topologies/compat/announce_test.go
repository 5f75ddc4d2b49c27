package compat

import (
	"os"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestReleasedSiteAndAnAnnouncedAddress moves a current hq. A site of the previous release follows it.
func TestReleasedSiteAndAnAnnouncedAddress(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	hq, site := newPair(t, current, release)
	moved := porttest.Reserve(t)
	hq.cli("links", "announce", moved)
	hq.await(`(?m)^site +true +learned`, "links", "announce")

	site.stop()
	hq.stop()
	config, err := os.ReadFile(hq.file("data/node.yaml"))
	if err == nil {
		err = os.WriteFile(hq.file("data/node.yaml"), []byte(strings.Replace(string(config), `links: "`+anyPort, `links: "`+moved, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	hq.start(current)
	site.start(release)
	site.await(moved, "get", "/links/hq:route")
	hq.await(`(?m)^site .* up `, "links")
}
