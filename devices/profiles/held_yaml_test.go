package profiles

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestShippedProfilesKeepNoYAML(t *testing.T) {
	var nested []Source
	check := func(p *Profile) {
		var keys struct {
			Parts []Source `profile:"parts"`
		}
		p.Points[0].Source.Decode(&keys)
		nested = keys.Parts
	}
	text := "kind: test\npoints:\n  level: {type: int64, parts: [{address: 1}]}\n"
	r, err := NewRegistry(Config{Checks: map[string]Check{"test": check}, Shipped: fstest.MapFS{"tank.yaml": {Data: []byte(text)}}})
	if err != nil {
		t.Fatal(err)
	}

	point := &r.shipped["tank"].Points[0].Source
	if !point.Has("parts") || len(nested) != 1 {
		t.Fatalf("the point lost its keys, or has %d parts", len(nested))
	}
	for _, s := range []*Source{point, &nested[0]} {
		for _, e := range slices.Concat(s.list, s.all) {
			if e.Key != &released || e.Value != &released {
				t.Errorf("the key %s still holds its YAML", e.Name)
			}
		}
	}
}
