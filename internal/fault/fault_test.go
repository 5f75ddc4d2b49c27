package fault

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestNamesAreComplete reads the declarations, so that a new constant cannot be left out of Names.
func TestNamesAreComplete(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "names.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	declared := map[Name]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		text, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
		if err != nil {
			t.Fatal(err)
		}
		if spec.Doc.Text() == "" {
			t.Errorf("%s does not say what goes wrong", text)
		}
		declared[Name(text)] = true
		return true
	})
	listed := map[Name]bool{}
	for _, name := range Names() {
		if listed[name] {
			t.Errorf("%s is listed twice", name)
		}
		listed[name] = true
		if !declared[name] {
			t.Errorf("%s is listed and not declared", name)
		}
	}
	for name := range declared {
		if !listed[name] {
			t.Errorf("%s is declared and not listed", name)
		}
	}
	if len(declared) < 9 {
		t.Errorf("found %d declarations, expected 9 at least", len(declared))
	}
}

// TestCatchersExist notices a moved or renamed test without the long run of `make faults`.
func TestCatchersExist(t *testing.T) {
	list, err := os.ReadFile("caught.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(list)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] == "#" {
			continue
		}

		files, _ := filepath.Glob(filepath.Join("../..", fields[1], "*_test.go"))
		found := slices.ContainsFunc(files, func(file string) bool {
			source, err := os.ReadFile(file)
			return err == nil && strings.Contains(string(source), "func "+fields[2]+"(")
		})
		if !found {
			t.Errorf("%s: %s has no %s", fields[0], fields[1], fields[2])
		}
	}
}
