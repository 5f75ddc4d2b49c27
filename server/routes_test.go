package server

import (
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/serving/api"
)

// TestEveryRouteIsDeclared checks that every route declares who may call it. An undeclared route
// refuses all callers.
func TestEveryRouteIsDeclared(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	routes := n.Node.api.Routes() // its table includes the routes of modules
	if err := routes.Table.Check(routes.Served); err != nil {
		t.Error(err)
	}
}

// TestRoutesDenyByDefault checks that a route with a missing or incomplete declaration runs for
// nobody, and a declared one only for the callers that it names.
func TestRoutesDenyByDefault(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("bob", rule("/devices/**", model.RightAdminister))
	bob := n.login("bob", "correct horse")
	table := access.Methods{
		"GET /public": {Who: access.Public}, "GET /known": {Who: access.Authenticated}, "GET /system": {Who: access.Entitled, Right: model.RightView, Field: "/system"},
		"GET /empty": {}, "GET /half": {Who: access.Entitled}, "GET /neighbour": {Who: access.Neighbour},
	}
	r := api.NewRoutes(n.Node.api, table)
	const none, not, yes = http.StatusUnauthorized, http.StatusForbidden, http.StatusOK
	for pattern, want := range map[string][3]int{ // a stranger, bob, the administrator
		"GET /public": {yes, yes, yes}, "GET /known": {none, yes, yes}, "GET /system": {none, not, yes},
		"GET /empty": {not, not, not}, "GET /half": {not, not, not}, "GET /neighbour": {not, not, not}, "GET /undeclared": {not, not, not},
	} {
		r.HandleFunc(pattern, func(w http.ResponseWriter, q *http.Request) { w.WriteHeader(http.StatusOK) })
		for i, token := range []string{"", bob, n.token} {
			request := httptest.NewRequest(http.MethodGet, strings.TrimPrefix(pattern, "GET "), nil)
			request.Header.Set("Authorization", "Bearer "+token)
			answer := httptest.NewRecorder()
			r.ServeHTTP(answer, request)
			if answer.Code != want[i] {
				t.Errorf("%s for caller %d: %d, want %d", pattern, i, answer.Code, want[i])
			}
		}
	}
	if r.Table.Check(r.Served) == nil {
		t.Error("the check of the table finds nothing wrong")
	}
}

// TestNobodyGoesAroundTheRoutes checks that the node creates an HTTP mux only where routes are looked
// up in a table.
func TestNobodyGoesAroundTheRoutes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	names, _ := filepath.Glob("*.go")
	inModules, _ := filepath.Glob("internal/*/*/*.go")
	if len(inModules) == 0 {
		t.Fatal("no source of a module was found")
	}
	for _, name := range append(names, inModules...) {
		if strings.HasSuffix(name, "_test.go") || name == "internal/serving/api/routes.go" || name == "internal/serving/api/api.go" {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			if s, is := node.(*ast.SelectorExpr); is && (s.Sel.Name == "NewServeMux" || s.Sel.Name == "DefaultServeMux") {
				t.Errorf("%s makes a mux of its own: declare a route in Module.Routes", name)
			}
			return true
		})
	}
}
