package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// openAPI is an OpenAPI document flattened into facts. References are followed, so the facts say
// what crosses the wire and not what the schemas are called.
type openAPI struct {
	surface
	schemas  map[string]any
	required map[string]string // each required input, and the fact that names what contains it
}

func object(value any) map[string]any { o, _ := value.(map[string]any); return o }
func list(value any) []any            { l, _ := value.([]any); return l }

func readOpenAPI(document map[string]any) openAPI {
	api := openAPI{surface{}, object(object(document["components"])["schemas"]), map[string]string{}}
	for route, methods := range object(document["paths"]) {
		for method, operation := range object(methods) {
			api.addOperation(strings.ToUpper(method)+" "+route, object(operation))
		}
	}
	return api
}

func (a openAPI) addOperation(route string, operation map[string]any) {
	a.add("%s", route)
	for _, entry := range list(operation["parameters"]) {
		parameter := object(entry)
		at := fmt.Sprintf("%s %s %s", route, parameter["in"], parameter["name"])
		a.addSchema(at, parameter["schema"], true, nil)
		if parameter["required"] == true {
			a.required[at] = route
		}
	}
	for media, content := range object(object(operation["requestBody"])["content"]) {
		a.addSchema(route+" body "+media+" ", object(content)["schema"], true, nil)
	}
	for status, response := range object(operation["responses"]) {
		at := route + " response " + status
		a.add("%s", at)
		for header := range object(object(response)["headers"]) {
			a.add("%s header %s", at, header)
		}
		for media, content := range object(object(response)["content"]) {
			a.addSchema(at+" "+media+" ", object(content)["schema"], false, nil)
		}
	}
}

// addSchema adds the facts about the value at a place. Within lists the references that lead there.
func (a openAPI) addSchema(at string, value any, input bool, within []string) {
	schema := object(value)
	if schema == nil {
		return
	}
	a.add("%s", at)
	if ref, ok := schema["$ref"].(string); ok && !slices.Contains(within, ref) {
		a.addSchema(at, a.schemas[path.Base(ref)], input, append(slices.Clone(within), ref))
	}
	if typ := schema["type"]; typ != nil {
		a.add("%s is %v", at, typ)
	}
	for _, member := range list(schema["enum"]) {
		a.add("%s may be %v", at, member)
	}
	for _, name := range list(schema["required"]) {
		if input {
			a.required[fmt.Sprintf("%s.%s", at, name)] = at
		} else {
			a.add("%s always has %s", at, name)
		}
	}
	for name, property := range object(schema["properties"]) {
		a.addSchema(at+"."+name, property, input, within)
	}
	a.addSchema(at+"[]", schema["items"], input, within)
	a.addSchema(at+".*", schema["additionalProperties"], input, within)
	for _, variant := range slices.Concat(list(schema["allOf"]), list(schema["anyOf"]), list(schema["oneOf"])) {
		a.addSchema(at, variant, input, within)
	}
}

// newlyRequired lists the inputs that a request valid for the release may lack.
func (a openAPI) newlyRequired(release openAPI) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.required)), func(input string) bool {
		return release.required[input] != "" || !release.surface[a.required[input]]
	})
}

// TestOpenAPIComparison runs the comparison on small documents, without a release.
func TestOpenAPIComparison(t *testing.T) {
	needs.Time(t)
	read := func(name, schema string) openAPI {
		var document map[string]any
		err := json.Unmarshal(fmt.Appendf(nil, `{"components": {"schemas": {%q: %s}}, "paths": {"/a": {"put":
			{"requestBody": {"content": {"json": {"schema": {"$ref": "#/components/schemas/%[1]s"}}}}}}}}`, name, schema), &document)
		if err != nil {
			t.Fatal(err)
		}
		return readOpenAPI(document)
	}
	released := read("Old", `{"properties": {"kept": {"type": "string"}, "gone": {}, "count": {"type": "integer"}}}`)
	now := read("Renamed", `{"required": ["kept"], "properties": {"kept": {"type": "string"}, "count": {"type": "string"},
		"added": {"required": ["x"]}}}`)
	want := []string{"PUT /a body json .count is integer", "PUT /a body json .gone"}
	if got := released.missingFrom(now.surface); !slices.Equal(got, want) {
		t.Errorf("missing: %q, want %q", got, want)
	}
	if got, want := now.newlyRequired(released), []string{"PUT /a body json .kept"}; !slices.Equal(got, want) {
		t.Errorf("newly required: %q, want %q", got, want)
	}
}
