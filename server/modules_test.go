package server

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// TestRootsLeaveUsersContextsAlone: a module's folder is created where its path is free, and neither
// replaces a user's context nor blocks a mount that has not received anything yet.
func TestRootsLeaveUsersContextsAlone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/mounted", "view")
	berlin.stop()
	if _, err := hq.router.Execute(t.Context(), administrator, Request{Op: OpCreate, Path: model.MustPath("/taken"), Kind: controller.KindFolder, Label: "Mine"}); err != nil {
		t.Fatal(err)
	}
	var roots []controller.Root
	for _, path := range []string{"/free", "/taken", "/mounted"} {
		roots = append(roots, controller.Root{Path: model.MustPath(path), Label: "New"})
	}
	if err := new(hq.env()).CreateRoots(t.Context(), []controller.Module{{Roots: roots}}); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"/free": "New", "/taken": "Mine", "/mounted": ""} {
		if c, _ := hq.tree.Lookup(model.MustPath(path)); c.Label != want {
			t.Errorf("%s has the label %q, want %q", path, c.Label, want)
		}
	}
}

// counterStory is step 3 of docs/develop/adding-a-feature.md.
const counterStory = `package server

import (
	"testing"

	"banyan/model"
)

func TestCounter(t *testing.T) {
	t.Parallel()
	n, at := startNode(t), model.MustPath("/counters/visitors")
	n.must(Request{Op: OpCreate, Path: at, Kind: "counter", Arguments: []model.Argument{{Name: "step", Value: model.Int64(5)}}})
	n.must(Request{Op: OpCall, Path: at, Name: "add"})
	folder, _ := n.tree.Lookup(at.Parent())
	t.Logf("%s: count %s", folder.Label, n.system.Variable(at, "count"))
}
`

// TestHeavyAddingAFeature follows docs/develop/adding-a-feature.md literally, in an overlay of the checkout.
func TestHeavyAddingAFeature(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	page, err := os.ReadFile("../docs/develop/adding-a-feature.md")
	if err != nil {
		t.Fatal(err)
	}
	wiring, err := os.ReadFile("modules.go")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page has %d blocks of Go, want the package and the line", len(blocks))
	}
	register := strings.NewReplacer("import (\n", "import (\n\"banyan/server/internal/workflows/counters\"\n", "n.system.Module(),", blocks[1][1]+"n.system.Module(),")
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name string, content []byte) string {
		file := filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	for name, source := range map[string]string{
		"internal/workflows/counters/counters.go": blocks[0][1], "modules.go": register.Replace(string(wiring)), "counter_test.go": counterStory,
	} {
		replace[name] = write(name, []byte(source))
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	out, err := exec.CommandContext(t.Context(), "go", "test", "-tags=sqlite_fts5", "-vet=off", "-v", "-overlay", write("overlay.json", overlay), "-run", "^TestCounter$", ".").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Counters: count 5") {
		t.Errorf("%v\n%s", err, out)
	}
}
