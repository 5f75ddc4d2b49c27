package compat

import (
	"testing"

	"banyan/internal/testing/needs"
)

// TestLostPasswordOfARelease resets the password in a directory that only the release has written.
func TestLostPasswordOfARelease(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	n := newNode(t, release, "site")
	n.stop()
	reset := func() string {
		password, err := current.run(n.home, "", "users", "password", "admin", "--dir", "data")
		if err != nil {
			t.Fatal(err)
		}
		return password
	}

	if password := reset(); !release.predates040(t) {
		n.password = password // earlier releases do not apply it
	}
	n.start(release) // nothing was migrated
	n.stop()

	n.password = reset()
	n.start(current)
	n.await(`reset +/users/admin +new password +done`, "audit")
}
