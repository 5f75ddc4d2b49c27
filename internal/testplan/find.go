package testplan

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Test is a top-level test, fuzz function or example.
type Test struct {
	Dir    string // the package's folder, from the root of the repository
	File   string // from the root too
	Name   string
	Tagged bool // an ordinary build leaves its file out
	Needy  bool // a statement of its own body calls package needs; a helper may do so too
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// Find lists the tests of the module at root. It reads the source, because `go test -list` would
// link every test binary and miss the files behind build tags.
func Find(root string) ([]Test, error) {
	var tests []Test
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && outsideModule(root, name):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}

		found, err := testsIn(root, name)
		tests = append(tests, found...)
		return err
	})
	return tests, err
}

func outsideModule(root, dir string) bool {
	base := path.Base(dir)
	hidden := base[0] == '.' || base[0] == '_'
	ignored := base == "testdata" || base == "node_modules" || hidden
	_, err := os.Stat(filepath.Join(root, dir, "go.mod"))
	return ignored || dir == "bin" || err == nil
}

func testsIn(root, file string) ([]Test, error) {
	source, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	built, err := build.Default.MatchFile(filepath.Split(filepath.Join(root, file)))
	if err != nil {
		return nil, err
	}

	var tests []Test
	for _, declaration := range source.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil {
			continue
		}
		if name := function.Name.Name; testName.MatchString(name) && name != "TestMain" {
			tests = append(tests, Test{Dir: path.Dir(file), File: file, Name: name, Tagged: !built, Needy: slices.ContainsFunc(function.Body.List, statesANeed)})
		}
	}
	return tests, nil
}

// statesANeed reports whether a statement is like `needs.Time(t)` or `path := needs.Program(t, name)`.
func statesANeed(statement ast.Stmt) bool {
	var expression ast.Expr
	switch s := statement.(type) {
	case *ast.ExprStmt:
		expression = s.X
	case *ast.AssignStmt:
		expression = s.Rhs[0]
	}
	call, isCall := expression.(*ast.CallExpr)
	return isCall && strings.HasPrefix(types.ExprString(call.Fun), "needs.")
}
