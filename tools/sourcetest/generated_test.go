package sourcetest

import (
	"bufio"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestGeneratedCode checks what it can without regenerating: each .proto source has its Go code, all
// such code has its source, and it was made by the pinned versions. `make gen-check`, which builds
// the generators, compares the code byte for byte.
func TestGeneratedCode(t *testing.T) {
	pinned := pinnedGenerators(t)
	sources := map[string]bool{} // path from proto/, to whether Go code of it was seen
	var generated []string
	walkModule(t, func(name string) {
		switch {
		case strings.HasSuffix(name, ".proto"):
			sources[strings.TrimPrefix(name, "proto/")] = false
		case strings.HasSuffix(name, ".pb.go"), strings.HasSuffix(name, ".connect.go"):
			generated = append(generated, name)
		}
	})
	for _, name := range generated {
		head := readHead(t, name)
		if _, exists := sources[head.source]; !exists {
			t.Errorf("%s was made from %q, which does not exist; run 'make gen'", name, head.source)
			continue
		}
		sources[head.source] = true
		for generator, version := range head.versions {
			if pinned[generator] != "" && pinned[generator] != version {
				t.Errorf("%s was made by %s %s, but %s is pinned; run 'make gen'", name, generator, version, pinned[generator])
			}
		}
	}
	for source, seen := range sources {
		if !seen {
			t.Errorf("proto/%s has no Go code; run 'make gen'", source)
		}
	}
}

// TestGeneratedCodeIsMarked asks git whether .gitattributes covers each Go file with a "Code generated" header.
func TestGeneratedCodeIsMarked(t *testing.T) {
	if _, err := os.Stat(filepath.Join(root, ".git")); err != nil {
		t.Skip("git reads attributes only in a checkout")
	}
	args := []string{"-C", root, "check-attr", "linguist-generated", "--"}
	for _, file := range readModule(t) {
		if file.generated {
			args = append(args, file.path)
		}
	}
	out, err := exec.CommandContext(t.Context(), "git", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("git check-attr: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		if name, state, _ := strings.Cut(strings.TrimSpace(line), ": linguist-generated: "); state != "set" {
			t.Errorf("%s is generated; mark it linguist-generated in .gitattributes", name)
		}
	}
}

// pinnedGenerators reads the generators' versions from the module that pins
// them, by the names under which generated code speaks of them.
func pinnedGenerators(t *testing.T) map[string]string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, "tools", "protoc", "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	version := func(modulePath string) string {
		match := regexp.MustCompile(`(?m)^(?:require)?\s+` + regexp.QuoteMeta(modulePath) + ` (v\S+)`).FindSubmatch(content)
		if match == nil {
			t.Fatalf("tools/protoc/go.mod does not pin %s", modulePath)
		}
		return string(match[1])
	}
	return map[string]string{
		"protoc-gen-go":      version("google.golang.org/protobuf"),
		"protoc-gen-go-grpc": version("google.golang.org/grpc/cmd/protoc-gen-go-grpc"),
	}
}

// head returns the header of generated code, above its package clause.
type head struct {
	source   string
	versions map[string]string
}

var (
	sourceLine  = regexp.MustCompile(`^// (?:S|s)ource: (\S+)$`)
	versionLine = regexp.MustCompile(`^// -?\s*(protoc-gen-\S+)\s+(v\S+)$`)
)

func readHead(t *testing.T, name string) head {
	t.Helper()
	file, err := os.Open(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	h := head{versions: map[string]string{}}
	lines := bufio.NewScanner(file)
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "package ") {
		if match := sourceLine.FindStringSubmatch(lines.Text()); match != nil {
			h.source = path.Clean(match[1])
		}
		if match := versionLine.FindStringSubmatch(lines.Text()); match != nil {
			h.versions[match[1]] = match[2]
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return h
}
