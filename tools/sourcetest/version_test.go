package sourcetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestVersionFitsTheChangelog keeps the commits after a release from claiming its version.
func TestVersionFitsTheChangelog(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	version, changelog := read("VERSION"), read("CHANGELOG.md")
	parts := regexp.MustCompile(`^(\d+\.\d+\.\d+)(-dev|-rc\d+)?$`).FindStringSubmatch(version)
	if parts == nil {
		t.Fatalf("VERSION is %q, want one like 1.2.0, 1.2.0-rc1 or 1.2.0-dev", version)
	}

	want := version
	if parts[2] == "-dev" {
		want = "Unreleased"
	}
	if first := regexp.MustCompile(`(?m)^## (.*)$`).FindStringSubmatch(changelog); first == nil || first[1] != want {
		t.Errorf("VERSION is %s, so the changelog must begin with the section %s: %q", version, want, first)
	}
	if parts[2] != "" && strings.Contains(changelog, "\n## "+parts[1]+"\n") {
		t.Errorf("%s is released, so %s would sort before it", parts[1], version)
	}

	built, err := exec.CommandContext(t.Context(), filepath.Join(root, "tools/version")).Output()
	if prefix := strings.Replace(version, "-", "~", 1); err != nil || !strings.HasPrefix(string(built), prefix) {
		t.Errorf("tools/version prints %q, want %s first: %v", built, prefix, err)
	}
}
