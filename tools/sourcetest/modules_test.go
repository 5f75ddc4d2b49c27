package sourcetest

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

const modulesFolder = "server/internal/"

// maxGroups keeps the table of groups on one screen.
const maxGroups = 10

var (
	groupRow    = regexp.MustCompile("(?m)^\\| \\[`(\\w+)`\\]\\(" + modulesFolder + ".*\\| (.*) \\|$")
	moduleEntry = regexp.MustCompile(`(?m)^//   - (\w+): `)
)

// modules returns GROUP/MODULE for each module, in the order of ARCHITECTURE.md. Each imports only
// those before it.
var modules = sync.OnceValue(func() (all []string) {
	page, _ := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md")) // TestGroupsAreDescribed fails without it
	for _, row := range groupRow.FindAllStringSubmatch(string(page), -1) {
		for name := range strings.FieldsSeq(row[2]) {
			all = append(all, row[1]+"/"+strings.Trim(name, "`"))
		}
	}
	return all
})

// Size limits in lines, without tests. That of a module is a warning, since a hard limit gets
// lines packed to fit.
const (
	maxServerLines = 2500
	maxModuleLines = 4500
)

// moduleOf returns the module that a package belongs to, or "" for a package outside of them.
func moduleOf(dir string) string {
	rest, inside := strings.CutPrefix(dir, modulesFolder)
	if !inside {
		return ""
	}
	segments := strings.Split(rest, "/")
	return path.Join(segments[:min(2, len(segments))]...)
}

// forbiddenModule judges an import by a module of anything in the folder server.
func forbiddenModule(e edge) string {
	from, to := moduleOf(e.from), moduleOf(e.to)
	fromAt, toAt := slices.Index(modules(), from), slices.Index(modules(), to)
	switch {
	case to == "" && e.test:
		return "" // a test may run a whole node
	case to == "":
		return "a module takes a Config with what it uses, never the node"
	case from == to, toAt >= 0 && (fromAt < 0 || toAt < fromAt):
		return ""
	case toAt < 0:
		return fmt.Sprintf("add %s to the table of groups in ARCHITECTURE.md", to)
	}
	return fmt.Sprintf("%s comes after %s: declare a small interface in %[2]s and let server hand it in", to, from)
}

func TestModuleOrder(t *testing.T) {
	for _, test := range []struct {
		from, to string
		allowed  bool
	}{
		{"core/router", "core/auth", true},
		{"core/auth", "core/router", false},
		{"serving/api", "admin/system", false},
		{"alerting/alerts", "alerting/alerts/engine", true},
		{"alerting/alerts/engine", "core/controller", true},
		{"unlisted", "admin/system", true},
		{"admin/system", "unlisted", false},
		{"unlisted", "other", false},
	} {
		reason := forbidden(edge{from: modulesFolder + test.from, to: modulesFolder + test.to})
		if (reason == "") != test.allowed {
			t.Errorf("%+v: got reason %q", test, reason)
		}
	}
	if forbidden(edge{from: modulesFolder + "admin/system", to: "server"}) == "" {
		t.Error("a module may import server")
	}
}

// TestGroupsAreDescribed compares the folders with ARCHITECTURE.md and the groups' package comments.
func TestGroupsAreDescribed(t *testing.T) {
	groups, err := os.ReadDir(filepath.Join(root, modulesFolder))
	if err != nil || len(groups) > maxGroups {
		t.Fatalf("%s has %d entries, the limit is %d: %v", modulesFolder, len(groups), maxGroups, err)
	}

	found := 0
	for _, group := range groups {
		folder := filepath.Join(root, modulesFolder, group.Name())
		var inTable, inComment, onDisk []string
		for _, module := range modules() {
			if path.Dir(module) == group.Name() {
				inTable = append(inTable, path.Base(module))
			}
		}
		comment, _ := os.ReadFile(filepath.Join(folder, "doc.go")) // without it, no module is described
		for _, entry := range moduleEntry.FindAllSubmatch(comment, -1) {
			inComment = append(inComment, string(entry[1]))
		}
		entries, _ := os.ReadDir(folder)
		for _, entry := range entries {
			if entry.Name() != "doc.go" {
				onDisk = append(onDisk, entry.Name())
			}
		}

		if !slices.Equal(inTable, inComment) || !slices.Equal(slices.Sorted(slices.Values(inTable)), onDisk) {
			t.Errorf("the group %s has %v, its doc.go lists %v, and ARCHITECTURE.md %v", group.Name(), onDisk, inComment, inTable)
		}
		found += len(inTable)
	}
	if found != len(modules()) {
		t.Error("ARCHITECTURE.md has a group that does not exist")
	}
}

// TestServerOnlyWires keeps features out of package server, and warns of large modules.
func TestServerOnlyWires(t *testing.T) {
	lines := map[string]int{}
	for _, file := range readModule(t) {
		if !file.test && !file.generated && (file.dir == "server" || moduleOf(file.dir) != "") {
			lines[file.dir] += countLines(t, file.path)
		}
	}
	if lines["server"] == 0 {
		t.Fatal("package server was not found")
	}
	for dir, count := range lines {
		switch {
		case dir == "server" && count > maxServerLines:
			t.Errorf("server has %d lines outside tests, the limit is %d: move a part into a module", count, maxServerLines)
		case count > maxModuleLines:
			fmt.Printf("WARNING %s has %d lines outside tests, more than %d: consider splitting it\n", dir, count, maxModuleLines)
		}
	}
}

func countLines(t *testing.T, name string) int {
	t.Helper()
	source, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Count(source, []byte("\n"))
}
