package ticketsync

import (
	"encoding/json"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/workflows/desks/preset"
)

func TestCustomerFillsFields(t *testing.T) {
	acme := &Customer{Name: "acme", Label: `A "{tenant}"`, Tags: model.Tags{"org": "7", "company": "Acme Ltd"}}
	for template, want := range map[string]string{
		`{"company":"{tags.company}","n":1}`: `{"company":"Acme Ltd","n":1}`,
		`{"a":{"1":"{tenant}: {label}"}}`:    `{"a":{"1":"acme: A \"{tenant}\""}}`,
		`{"orgs":["{number.org}"]}`:          `{"orgs":[7]}`,
		`{"orgs":["{number.company}"]}`:      "invalid syntax",
		`{"a":[{"b":"{tags.missing}"}]}`:     "the tenant acme has no tag missing",
	} {
		var fields preset.Fields
		if err := json.Unmarshal([]byte(template), &fields); err != nil || CheckTenantFields(fields) != nil {
			t.Fatalf("%s is refused", template)
		}
		filled, err := acme.fill(fields)
		got, _ := json.Marshal(filled)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s gives %s, want %s", template, got, want)
		}
	}
}
