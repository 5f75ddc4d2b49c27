package structure

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const modulesFolder = "server/internal/"

// modules is the order of the packages in server/internal: each imports only those before it. A
// module that is not listed may import all of them, and only server imports it. List a module when
// another one needs it.
var modules = strings.Fields(`
	config subjects controller jsonapi tags tenancy authors audit auth references meterscope router eventlog search leftout devicehub correlation backups
	links replication offsite enrolment federation withdrawal history query
	checks alerts storedprofiles fleet status oncall notify reports incidents browser
	tasks topology cluster api system`)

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
	name, _, _ := strings.Cut(rest, "/")
	return name
}

// forbiddenModule judges an import by a module of anything in the folder server.
func forbiddenModule(e edge) string {
	from, to := moduleOf(e.from), moduleOf(e.to)
	fromAt, toAt := slices.Index(modules, from), slices.Index(modules, to)
	switch {
	case to == "" && e.test:
		return "" // a test may run a whole node
	case to == "":
		return "a module takes a Config with what it uses, never the node"
	case from == to, toAt >= 0 && (fromAt < 0 || toAt < fromAt):
		return ""
	case toAt < 0:
		return fmt.Sprintf("add %s to the order in structure/modules_test.go before another module uses it", to)
	}
	return fmt.Sprintf("%s comes after %s: declare a small interface in %[2]s and let server hand it in", to, from)
}

func TestModuleOrder(t *testing.T) {
	for _, test := range []struct {
		from, to string
		allowed  bool
	}{
		{"router", "auth", true},
		{"auth", "router", false},
		{"api", "system", false},
		{"alerts", "alerts/engine", true},
		{"alerts/engine", "controller", true},
		{"unlisted", "system", true},
		{"system", "unlisted", false},
		{"unlisted", "other", false},
	} {
		reason := forbidden(edge{from: modulesFolder + test.from, to: modulesFolder + test.to})
		if (reason == "") != test.allowed {
			t.Errorf("%+v: got reason %q", test, reason)
		}
	}
	if forbidden(edge{from: modulesFolder + "system", to: "server"}) == "" {
		t.Error("a module may import server")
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
