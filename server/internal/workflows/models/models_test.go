package models

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/tree"
)

// TestReleasedModelKeepsItsVariables: a model from before the settings of recording rules fits, and
// one from a newer version does not.
func TestReleasedModelKeepsItsVariables(t *testing.T) {
	older, newer := schema, schema
	older.Settings = schema.Settings[:len(schema.Settings)-len(recordSettings)]
	newer.Settings = append(slices.Clone(schema.Settings), model.Setting{Name: "later", Type: model.TypeBool})
	if !Fits(&tree.Context{Schema: &older}, &schema) || Fits(&tree.Context{Schema: &newer}, &schema) {
		t.Error("only the older one must fit")
	}
}
