package sourcetest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"banyan/internal/testing/needs"
)

// TestNoCallHidesInACondition: a reader skips the first part of an if or a switch, because it usually
// only declares what the condition tests. A call that is made for its effect gets a line of its own.
func TestNoCallHidesInACondition(t *testing.T) {
	needs.Time(t)
	walkModule(t, func(name string) {
		if path.Ext(name) != ".go" {
			return
		}
		for _, line := range hiddenCalls(t, filepath.Join(root, filepath.FromSlash(name)), nil) {
			t.Errorf("%s:%d: move the call before the semicolon to a line of its own", name, line)
		}
	})
}

// hiddenCalls lists the lines on which an if or a switch begins with a bare call. It reads the
// file if source is nil.
func hiddenCalls(t *testing.T, name string, source any) (lines []int) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	for node := range ast.Preorder(file) {
		var first ast.Stmt
		switch statement := node.(type) {
		case *ast.IfStmt:
			first = statement.Init
		case *ast.SwitchStmt:
			first = statement.Init
		case *ast.TypeSwitchStmt:
			first = statement.Init
		}
		if _, bare := first.(*ast.ExprStmt); bare {
			lines = append(lines, positions.Position(first.Pos()).Line)
		}
	}
	return lines
}

func TestHiddenCalls(t *testing.T) {
	const source = `package p
func f() {
	if publish(); done {
	} else if retry(); done {
	}
	switch flush(); state {
	}
	if err := publish(); err != nil {
	}
	if err = publish(); err != nil {
	}
}`
	if got, want := hiddenCalls(t, "p.go", source), []int{3, 4, 6}; !slices.Equal(got, want) {
		t.Errorf("got lines %v, want %v", got, want)
	}
}
