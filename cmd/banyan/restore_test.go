package main

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/cmd/banyan/internal/admin"
)

// TestFetchDir checks that a backup is fetched into a service's home directory, whose user may write
// nowhere else, and next to a directory that does not exist yet.
func TestFetchDir(t *testing.T) {
	home := t.TempDir()
	missing := filepath.Join(home, "nodes", "berlin")
	for dir, want := range map[string]string{home: home, home + "/": home, missing: filepath.Dir(missing), missing + "/": filepath.Dir(missing)} {
		got, err := admin.FetchDir(dir)
		if err != nil || filepath.Dir(got) != want {
			t.Errorf("for %s it is fetched to %s, expected a directory in %s: %v", dir, got, want, err)
		}
		if _, err := os.Stat(missing); err == nil {
			t.Fatal("the directory that is restored to is there before its time")
		}
	}
}
