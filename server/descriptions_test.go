package server

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"slices"
	"testing"

	"banyan/internal/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/modelv1"

	pb "google.golang.org/protobuf/proto"
)

var (
	updateDescriptions = flag.Bool("update-descriptions", false, "add reworded descriptions to "+descriptionsFile)
	recordSchemas      = flag.Bool("record-schemas", false, "record this version's schemas in "+releasedSchemasFile)
)

const (
	descriptionsFile    = "../proto/descriptions.json"
	releasedSchemasFile = "testdata/released-schemas.json.gz"
)

// rewording is a row of descriptionsFile.
type rewording struct {
	Entry    string `json:"entry"`
	Released string `json:"released"`
	Shown    string `json:"shown"`
}

// TestReleasedSchemaHashes: rewording a description does not change a released schema hash.
func TestReleasedSchemaHashes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	current := builtinSchemas(t)
	if *recordSchemas {
		writeReleasedSchemas(t, current)
	}
	var missing []rewording
	compared := 0
	for name, raw := range readReleasedSchemas(t) {
		now := current[name]
		if now == nil {
			t.Errorf("the released %s is gone", name)
			continue
		}
		released, releasedTexts := splitDescriptions(t, raw)
		encoded, encodedTexts := splitDescriptions(t, []byte(now.Raw))
		if !pb.Equal(released, encoded) {
			continue // more than the wording changed, so the hash has to change
		}
		compared++
		if now.Raw != string(raw) && !*updateDescriptions {
			t.Errorf("%s has a new hash, but only its wording changed: see proto/DESIGN.md", name)
		}
		for i, shown := range shownDescriptions(now) {
			if releasedTexts[i] != encodedTexts[i] {
				missing = append(missing, rewording{now.Kind + "/" + shown.name, releasedTexts[i], shown.text})
			}
		}
	}
	if compared == 0 {
		t.Error("no schema was compared")
	}
	if *updateDescriptions {
		addRewordings(t, missing)
	}
}

// builtinSchemas returns the schemas of all kinds, and what the shipped profiles add to them.
func builtinSchemas(t *testing.T) map[string]*model.Schema {
	n := startNode(t)
	all := map[string]*model.Schema{}
	add := func(name string, declared *model.Schema) {
		encoded, err := proto.NewSchema(*declared)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		all[name] = encoded
	}
	for name, kind := range n.kinds {
		all["kind "+name] = kind.Schema
		for _, p := range n.profiles.All(name) {
			add("profile "+p.Name, p.Schema(&model.Schema{Kind: name}))
			for _, table := range p.Tables {
				add("table "+table.Name+" of profile "+p.Name, table.Schema(name))
			}
		}
	}
	return all
}

// splitDescriptions decodes a schema without rewording it, and takes the descriptions out. Their
// order is that of shownDescriptions.
func splitDescriptions(t *testing.T, raw []byte) (rest *modelv1.Schema, texts []string) {
	rest = &modelv1.Schema{}
	if err := pb.Unmarshal(raw, rest); err != nil {
		t.Fatal(err)
	}
	take := func(text *string, fields ...*modelv1.Field) {
		texts, *text = append(texts, *text), ""
		for _, f := range fields {
			texts, f.Description = append(texts, f.GetDescription()), ""
		}
	}
	take(&rest.Description)
	for _, e := range rest.GetSettings() {
		take(&e.Description)
	}
	for _, e := range rest.GetVariables() {
		take(&e.Description)
	}
	for _, e := range rest.GetFunctions() {
		take(&e.Description, slices.Concat(e.GetParameters(), e.GetResults())...)
	}
	for _, e := range rest.GetEvents() {
		take(&e.Description, e.GetFields()...)
	}
	return rest, texts
}

type namedText struct{ name, text string }

func shownDescriptions(s *model.Schema) (list []namedText) {
	add := func(name, text string, fields ...model.Field) {
		list = append(list, namedText{name, text})
		for _, f := range fields {
			list = append(list, namedText{name + "." + f.Name, f.Description})
		}
	}
	add("", s.Description)
	for _, e := range s.Settings {
		add(e.Name, e.Description)
	}
	for _, e := range s.Variables {
		add(e.Name, e.Description)
	}
	for _, e := range s.Functions {
		add(e.Name, e.Description, slices.Concat(e.Parameters, e.Results)...)
	}
	for _, e := range s.Events {
		add(e.Name, e.Description, e.Fields...)
	}
	return list
}

// addRewordings merges rows into descriptionsFile, which has one row per line, sorted.
func addRewordings(t *testing.T, added []rewording) {
	var rows []rewording
	data, err := os.ReadFile(descriptionsFile)
	if err == nil {
		err = json.Unmarshal(data, &rows)
	}
	if err != nil {
		t.Fatal(err)
	}
	latest := map[[2]string]rewording{}
	for _, row := range append(rows, added...) {
		latest[[2]string{row.Entry, row.Released}] = row
	}
	var lines [][]byte
	for _, row := range slices.SortedFunc(maps.Values(latest), func(a, b rewording) int {
		return cmp.Or(cmp.Compare(a.Entry, b.Entry), cmp.Compare(a.Released, b.Released))
	}) {
		line, err := json.Marshal(row)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
	}
	data = slices.Concat([]byte("[\n"), bytes.Join(lines, []byte(",\n")), []byte("\n]\n"))
	if err := os.WriteFile(descriptionsFile, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

func readReleasedSchemas(t *testing.T) (schemas map[string][]byte) {
	data, err := os.ReadFile(releasedSchemasFile)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = json.NewDecoder(plain).Decode(&schemas)
	}
	if err != nil {
		t.Fatal(err)
	}
	return schemas
}

func writeReleasedSchemas(t *testing.T, schemas map[string]*model.Schema) {
	raw := map[string][]byte{}
	for name, s := range schemas {
		raw[name] = []byte(s.Raw)
	}
	var data bytes.Buffer
	compressed := gzip.NewWriter(&data)
	err := cmp.Or(json.NewEncoder(compressed).Encode(raw), compressed.Close())
	if err == nil {
		err = os.WriteFile(releasedSchemasFile, data.Bytes(), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}
