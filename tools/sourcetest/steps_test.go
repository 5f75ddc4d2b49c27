package sourcetest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// storageFolders matches the files of the packages that write a node's data.
var storageFolders = regexp.MustCompile(`^(backup|columnar|durable|failover|store|server/internal/timeseries/history/archive)/`)

// writingVerbs matches the names of functions that change stored data. Those that close, sync or
// remove are left out, because they clean up after a failure.
var writingVerbs = regexp.MustCompile(
	`^(?i:put|set|save|store|write|exec|insert|install|rename|replace|move|drop|delete|forget|note|keep|raise|revise|mkdir|make)([A-Z]\w*)?$`)

// TestNoWriteFollowsAFailedStep: Go evaluates every argument of cmp.Or and errors.Join, so a later
// step runs although an earlier one has failed. A transaction does not make that safe. SQLite may
// roll it back at an I/O error or a full disk, and then commits each later statement on its own.
func TestNoWriteFollowsAFailedStep(t *testing.T) {
	walkModule(t, func(name string) {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || !storageFolders.MatchString(name) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, filepath.FromSlash(name)), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, write := range uncheckedWrites(file) {
			t.Errorf("%s: %s runs even if the step before it has failed; give each step its own `if err != nil`", name, write)
		}
	})
}

// uncheckedWrites lists the writing calls that are a later argument of cmp.Or or errors.Join.
func uncheckedWrites(root ast.Node) (writes []string) {
	for node := range ast.Preorder(root) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall || len(call.Args) < 2 || !slices.Contains([]string{"cmp.Or", "errors.Join"}, types.ExprString(call.Fun)) {
			continue
		}
		for _, argument := range call.Args[1:] {
			step, isCall := argument.(*ast.CallExpr)
			if !isCall {
				continue
			}
			callee := types.ExprString(step.Fun)
			name := callee[strings.LastIndex(callee, ".")+1:]
			isNetwork := name == "SetDeadline" || name == "writeFrame"
			if writingVerbs.MatchString(name) && !isNetwork {
				writes = append(writes, callee)
			}
		}
	}
	return writes
}

func TestUncheckedWrites(t *testing.T) {
	for source, want := range map[string][]string{
		"cmp.Or(log.Put(key, nil), r.installFiles(dir))":      {"r.installFiles"},
		"errors.Join(err, os.Rename(a, b), tx.DropSeries(1))": {"os.Rename", "tx.DropSeries"},
		"errors.Join(log.Put(key, nil), log.Close())":         nil,
		"errors.Join(err, os.Remove(temporary), s.settle())":  nil,
	} {
		expression, err := parser.ParseExpr(source)
		if err != nil {
			t.Fatal(err)
		}
		if got := uncheckedWrites(expression); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", source, got, want)
		}
	}
}
