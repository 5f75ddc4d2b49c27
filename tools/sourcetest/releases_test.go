package sourcetest

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

const (
	releasesPackage  = "server/internal/core/releases/"
	migrationPackage = "server/internal/core/migration/"
)

// releaseNumber matches a release such as 0.4.0 or 0.4.x, but no part of an address or an OID, and a
// name such as defaults040.
var releaseNumber = regexp.MustCompile(`(^|[^.\d])0\.[1-9]\d?\.(0|x)($|[^.\d]|\.$|\.\D)|[A-Za-z]{2}0[1-9]0\b`)

// otherVersions are the lines that name a version of something else.
var otherVersions = regexp.MustCompile(`X-Prometheus-Remote-Write-Version`)

// mayNameReleases reports whether a file is the place for release numbers, or is not the product's source.
func mayNameReleases(name string) bool {
	within := func(folder string) bool { return strings.HasPrefix(name, folder) }
	switch {
	case !slices.Contains([]string{".go", ".ts", ".svelte"}, path.Ext(name)):
		return true
	case within(releasesPackage), within(migrationPackage), strings.HasPrefix(path.Base(name), "legacy"):
		return true
	case strings.HasSuffix(name, "_test.go"), within("console/tests/"), within("topologies/bench/"): // they compare with releases
		return true
	}
	return strings.HasSuffix(name, ".pb.go") || within("clients/") // generated from the description of the wire
}

// TestReleasesAreNamedInOnePlace keeps what differs between releases from spreading over the modules.
func TestReleasesAreNamedInOnePlace(t *testing.T) {
	needs.Time(t)
	checked := 0
	walkModule(t, func(name string) {
		if mayNameReleases(name) {
			return
		}
		source, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}

		checked++
		for i, line := range strings.Split(string(source), "\n") {
			if strings.Contains(line, "0") && releaseNumber.MatchString(line) && !otherVersions.MatchString(line) {
				t.Errorf("%s:%d names a release: add a row to %ssteps.go, or move the reader of an old format to a file legacy*.go", name, i+1, migrationPackage)
			}
		}
	})
	if checked == 0 {
		t.Error("no file was checked")
	}
}

func TestReleaseNumberIsRecognized(t *testing.T) {
	for line, want := range map[string]bool{
		`if origin == "0.4.0" {`:  true,
		"// as in release 0.3.0.": true,
		"// since 0.10.0. Then":   true,
		"func Defaults040() {":    true,
		`"10.0.1.0/24"`:           false,
		`"1.3.6.1.0.2.0.1"`:       false,
		"flags&0x010 != 0":        false,
	} {
		if releaseNumber.MatchString(line) != want {
			t.Errorf("%s: want %v", line, want)
		}
	}
}
