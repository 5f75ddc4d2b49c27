package topologies

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// TestContexts applies several versions of a file to one node.
func TestContexts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := simulate(t, "network: n\nnodes: {hq: {}}")
	defer s.Close()
	client, err := s.Client(t.Context(), "hq", "admin")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	hq := &configTarget{client: client, created: map[string]bool{}}
	apply := func(contexts string) error {
		topology, err := Check("test.yaml", []byte("network: n\nnodes:\n  hq:\n    contexts:\n"+contexts), drivers)
		if err != nil {
			t.Fatal(err)
		}
		c := &configurer{topology: topology, nodes: map[string]*configTarget{"hq": hq}, progressf: t.Logf}
		return c.run(t.Context())
	}
	revision := func(path string) string {
		info, _, err := client.lookup(t.Context(), model.MustPath(path))
		if err != nil {
			t.Fatal(err)
		}
		return info.GetRevision()
	}

	const first = `
      /plant: {kind: folder, label: Plant}
      /searches/night: {kind: search, severity: warning, since: 12h}
      /system: {api_hosts: hq.example}
`
	if err := apply(first); err != nil {
		t.Fatal(err)
	}
	if got := read(t, s, "hq", "/system:api_hosts").GetValue().GetStringValue(); got != "hq.example" {
		t.Errorf("the setting of an existing context is %q", got)
	}
	before := revision("/searches/night")
	if err := apply(first); err != nil || before == "" || revision("/searches/night") != before {
		t.Errorf("the same file changed revision %q to %q: %v", before, revision("/searches/night"), err)
	}

	if err := apply("      /searches/night: {kind: search, severity: error}\n"); err != nil {
		t.Fatal(err)
	}
	if got := read(t, s, "hq", "/searches/night:severity").GetValue().GetStringValue(); got != "error" {
		t.Errorf("the changed setting is %q", got)
	}
	if revision("/plant") != "" || revision("/system") == "" {
		t.Error("/plant must be removed with its entry, and /system must stay")
	}

	for entry, want := range map[string]string{
		"/a: {kind: foldr}":                        "did you mean folder?",
		"/a: {label: A}":                           "add a kind",
		"/system: {kind: folder}":                  "already there",
		"/searches/b: {kind: search, since: soon}": "since",
	} {
		err := apply("      " + entry + "\n")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "line 5") {
			t.Errorf("%s: got %v, want the line and %q", entry, err, want)
		}
	}
}
