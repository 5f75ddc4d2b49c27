package needs

import (
	"os"
	"regexp"
	"testing"
)

// plainFolder matches a path that leaves room for a socket's name, and that a D-Bus address or a
// daemon's configuration can hold without quoting.
var plainFolder = regexp.MustCompile(`^/[\w./-]{1,50}$`)

// SocketDir is like t.TempDir, for Unix sockets. Their paths may have only 107 bytes, and that of
// t.TempDir contains both TMPDIR and the test's name. It never skips the test.
func SocketDir(t testing.TB) string {
	t.Helper()
	parent := os.TempDir()
	if !plainFolder.MatchString(parent) {
		parent = "/tmp"
	}

	dir, err := os.MkdirTemp(parent, "banyan-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
