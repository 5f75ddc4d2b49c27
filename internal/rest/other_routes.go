package rest

import (
	_ "embed"
	"fmt"
	"maps"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v4"
)

//go:embed other_routes.yaml
var otherRoutes []byte

// addOtherRoutes adds the routes that the node's modules serve, such as /metrics, to the OpenAPI
// document. They have no types to generate a description from, so it is written by hand.
func addOtherRoutes(to *huma.OpenAPI) error {
	var other struct {
		SecuritySchemes map[string]*huma.SecurityScheme `yaml:"securitySchemes"`
		Tags            []*huma.Tag
		Paths           map[string]map[string]*huma.Operation // by path and method
	}
	if err := yaml.Unmarshal(otherRoutes, &other); err != nil {
		return fmt.Errorf("reading other_routes.yaml: %w", err)
	}

	maps.Copy(to.Components.SecuritySchemes, other.SecuritySchemes)
	to.Tags = append(to.Tags, other.Tags...)
	for path, operations := range other.Paths {
		for method, op := range operations {
			op.Method = strings.ToUpper(method)
			op.Path = path
			op.Servers = []*huma.Server{{URL: "/"}}
			to.AddOperation(op)
		}
	}
	return nil
}
