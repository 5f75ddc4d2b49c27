package reports

import (
	"encoding/json"
	"slices"
	"testing"

	"banyan/internal/rest"
)

// The REST API refuses a parameter that its document lacks.
func TestEverySettingIsInTheOpenAPIDocument(t *testing.T) {
	type parameter struct{ Name string }
	var described struct {
		Paths map[string]map[string]struct{ Parameters []parameter }
	}
	raw, err := rest.New(rest.Config{}).JSON()
	if err == nil {
		err = json.Unmarshal(raw, &described)
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, schema := range schemas {
		for _, s := range schema.Settings[:len(schema.Settings)-len(delivery)] {
			if !slices.Contains(described.Paths["/report"]["get"].Parameters, parameter{s.Name}) {
				t.Errorf("add %s of the type %s to internal/rest/report.go", s.Name, name)
			}
		}
	}
}
