package compat

import (
	"bytes"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/internal/needs"
)

// TestGoNames checks that every exported name of an importable package exists with the same type,
// including fields and methods. A type may move to another package if an alias stays behind.
func TestGoNames(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	released, now := goSurfaces(loadPackages(t, release.source), loadPackages(t, current.source))
	requireKept(t, released, now, 3000)
}

// loadPackages compiles a module's importable packages and reads their types, by import path.
func loadPackages(t *testing.T, dir string) map[string]*types.Package {
	t.Helper()
	list := func(args ...string) []string {
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
		var stderr bytes.Buffer
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go list in %s: %v: %s", dir, err, &stderr)
		}
		return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
	}
	paths := list("-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(path+"/", "/internal/") })
	files := map[string]string{}
	for _, line := range list(append([]string{"-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...) {
		path, file, _ := strings.Cut(line, " ")
		files[path] = file
	}
	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
	packages := map[string]*types.Package{}
	for _, path := range paths {
		pkg, err := reader.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		packages[path] = pkg
	}
	return packages
}

// goSurfaces describes the release's exported names as each side defines them.
func goSurfaces(release, current map[string]*types.Package) (released, now surface) {
	describe := func(side map[string]*types.Package) surface {
		api := goAPI{surface{}, map[*types.TypeName]string{}}
		var objects []types.Object
		for _, path := range slices.Sorted(maps.Keys(release)) {
			for _, name := range release[path].Scope().Names() {
				if !token.IsExported(name) || side[path] == nil || side[path].Scope().Lookup(name) == nil {
					continue
				}
				object := side[path].Scope().Lookup(name)
				objects = append(objects, object)
				_, isType := object.(*types.TypeName)
				if named, ok := types.Unalias(object.Type()).(*types.Named); ok && isType && api.names[named.Obj()] == "" {
					api.names[named.Obj()] = path + "." + name
				}
			}
		}
		for _, object := range objects {
			api.addObject(object)
		}
		return api.surface
	}
	return describe(release), describe(current)
}

// goAPI collects the facts about one side.
type goAPI struct {
	surface
	names map[*types.TypeName]string // the released name of each type, wherever it is defined now
}

func (a goAPI) addObject(object types.Object) {
	name := object.Pkg().Path() + "." + object.Name()
	switch object.(type) {
	case *types.Const:
		a.add("const %s %s", name, a.format(object.Type()))
	case *types.Var:
		a.add("var %s %s", name, a.format(object.Type()))
	case *types.Func:
		a.add("%s %s", name, a.format(object.Type()))
	case *types.TypeName:
		a.addType(name, types.Unalias(object.Type()))
	}
}

func (a goAPI) addType(name string, typ types.Type) {
	switch underlying := typ.Underlying().(type) {
	case *types.Struct:
		a.add("type %s struct", name)
		for _, field := range fieldNames(underlying, map[*types.Struct]bool{}) {
			if found, _, _ := types.LookupFieldOrMethod(typ, true, nil, field); found != nil {
				a.add("field %s.%s %s", name, field, a.format(found.Type()))
			}
		}
	case *types.Interface:
		a.add("type %s interface", name)
	default:
		a.add("type %s %s", name, a.format(underlying))
	}
	if types.Comparable(typ) {
		a.add("type %s is comparable", name)
	}
	for receiver, of := range map[string]types.Type{name: typ, "*" + name: types.NewPointer(typ)} {
		for method := range types.NewMethodSet(of).Methods() {
			if method.Obj().Exported() {
				a.add("method (%s).%s %s", receiver, method.Obj().Name(), a.format(method.Type()))
			}
		}
	}
}

// fieldNames lists a struct's exported fields, including those promoted from embedded structs.
func fieldNames(s *types.Struct, seen map[*types.Struct]bool) (names []string) {
	seen[s] = true
	for field := range s.Fields() {
		if field.Exported() {
			names = append(names, field.Name())
		}
		typ := field.Type().Underlying()
		if pointer, ok := typ.(*types.Pointer); ok {
			typ = pointer.Elem().Underlying()
		}
		if inner, ok := typ.(*types.Struct); ok && field.Embedded() && !seen[inner] {
			names = append(names, fieldNames(inner, seen)...)
		}
	}
	return names
}

// format prints a type under its released name and without parameter names, which
// types.TypeString cannot do.
func (a goAPI) format(typ types.Type) string {
	switch typ := types.Unalias(typ).(type) {
	case *types.Named:
		name := a.names[typ.Obj()]
		switch {
		case name != "":
		case typ.Obj().Pkg() == nil:
			name = typ.Obj().Name()
		case !typ.Obj().Exported() || strings.Contains(typ.Obj().Pkg().Path(), "/internal/"):
			name = "(private)" // importers cannot name it
		default:
			name = typ.Obj().Pkg().Path() + "." + typ.Obj().Name()
		}
		for argument := range typ.TypeArgs().Types() {
			name += "[" + a.format(argument) + "]"
		}
		return name
	case *types.Basic:
		return types.Typ[typ.Kind()].Name() // byte is uint8
	case *types.TypeParam:
		return fmt.Sprintf("T%d", typ.Index())
	case *types.Pointer:
		return "*" + a.format(typ.Elem())
	case *types.Slice:
		return "[]" + a.format(typ.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", typ.Len(), a.format(typ.Elem()))
	case *types.Map:
		return "map[" + a.format(typ.Key()) + "]" + a.format(typ.Elem())
	case *types.Chan:
		return [...]string{"chan ", "chan<- ", "<-chan "}[typ.Dir()] + a.format(typ.Elem())
	case *types.Tuple:
		var parts []string
		for v := range typ.Variables() {
			parts = append(parts, a.format(v.Type()))
		}
		return "(" + strings.Join(parts, ", ") + ")"
	case *types.Signature:
		parameters := a.format(typ.Params())
		if typ.Variadic() {
			parameters = strings.TrimSuffix(parameters, ")") + "...)"
		}
		return "func" + parameters + " " + a.format(typ.Results())
	default:
		return typ.String()
	}
}

// TestGoNamesFollowAliases runs the comparison on small modules, without a release.
func TestGoNamesFollowAliases(t *testing.T) {
	needs.Time(t)
	load := func(files map[string]string) map[string]*types.Package {
		dir := t.TempDir()
		files["go.mod"] = "module m\ngo 1.26\n"
		for name, source := range files {
			file := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return loadPackages(t, dir)
	}
	release := load(map[string]string{"p.go": `package p
		type T struct{ Kept, Promoted, Gone int }
		func (*T) Stays(a int) {}
		func (*T) Leaves() {}
		func New() *T { return nil }
		func Changes(int) {}`})
	current := load(map[string]string{"p.go": `package p
		import "m/internal/q"
		type T = q.Moved
		func New() *q.Moved { return nil }
		func Changes(string) {}`, "internal/q/q.go": `package q
		type inner struct{ Promoted int }
		type Moved struct{ inner; Kept, Added int }
		func (*Moved) Stays(renamed int) {}`})
	released, now := goSurfaces(release, current)
	want := []string{"field m.T.Gone int", "m.Changes func(int) ()", "method (*m.T).Leaves func() ()"}
	if got := released.missingFrom(now); !slices.Equal(got, want) {
		t.Errorf("missing: %q, want %q", got, want)
	}
}
