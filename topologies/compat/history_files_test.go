package compat

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// hasSegmentedHistory looks for a table of that format in a data directory, whose node may be running.
func (n *node) hasSegmentedHistory(dir string) bool {
	return slices.ContainsFunc([]string{"/history.db-wal", "/history.db"}, func(name string) bool {
		content, _ := os.ReadFile(n.file(dir + name)) // the first may not exist
		return bytes.Contains(content, []byte("CREATE TABLE superseded"))
	})
}

// TestHistoryGoesOnInFiles lets the release store blocks and leave a journal. This version adds files,
// and a release without them then shows nothing rather than a part.
func TestHistoryGoesOnInFiles(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.revisesHistory(t) {
		return
	}
	n := newNode(t, release, "site")
	for i := range 8 {
		n.cli("create", fmt.Sprint("/devices/pump", i), "simulator", "poll_interval=100ms")
	}
	history := []string{"history", "/devices/pump3:polls", "--json"}
	samples := func() []string {
		return regexp.MustCompile(`"time":"[^"]+","value":[^,]+,"quality":"good"`).FindAllString(n.cli(history...), -1)
	}
	compact := func(policy string) { n.cli("create", "/history/"+policy, "history-policy", "paths=/"+policy) }

	n.await(`"value":"5",`, history...)
	compact("first")
	n.await(`"value":"15",`, history...)
	before := samples()
	n.stop()

	n.start(current)
	n.await(`(?s)node-stopped.*"value":"5",`, history...)
	compact("second")
	eventually(t, func() error {
		if files, _ := filepath.Glob(n.file("data/history.db-blocks/*.seg")); len(files) == 0 {
			return errors.New("there is no file of blocks")
		}
		return nil
	})
	n.stop()
	n.start(current)
	n.await(`(?s)node-stopped.*node-stopped`, history...)
	if after := samples(); len(after) < len(before)+5 || !slices.Equal(after[:len(before)], before) {
		t.Errorf("the %d samples of the release are not the first of %v", len(before), after)
	}
	n.stop()

	if release.minor(t) >= 6 { // it reads those files
		return
	}
	copied := newNode(t, release, "site")
	copied.cli("create", "/devices/pump3", "simulator", "poll_interval=100ms")
	copied.stop()
	if err := os.Rename(n.file("data/history.db"), copied.file("data/history.db")); err != nil {
		t.Fatal(err)
	}
	copied.start(release)
	eventually(t, func() error {
		if out, err := release.run(copied.home, "", history...); err == nil || !strings.Contains(out+err.Error(), "later version") {
			return fmt.Errorf("the release answers: %s", out)
		}
		return nil
	})
}
