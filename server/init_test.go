package server

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/model"
)

// TestInitWhereThingsArePrepared checks that files that users prepare in a node's directory do not
// prevent initialization, while any other content does.
func TestInitWhereThingsArePrepared(t *testing.T) {
	t.Parallel()
	const named = "name: berlin\ndata: .\napi: {certificate: tls/api.pem, key: api.key}\n"
	for _, test := range []struct {
		config string
		files  []string
		kind   model.ErrorKind // of the error, 0 where the node can be made
	}{
		{"", []string{"mibs/vendor.mib", "profiles/pump.yaml", "exec/probe", ".profile"}, 0},
		{named, []string{"tls/api.pem", "api.key"}, 0},
		{named, []string{"other.key"}, model.KindExists},
		{"name: berlin\ndata: .\n", []string{"api.key"}, model.KindExists},
		{"", []string{"api.key"}, model.KindExists},
	} {
		dir := t.TempDir()
		write := func(name, text string) {
			path := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if test.config != "" {
			write("node.yaml", test.config)
		}
		for _, name := range test.files {
			write(name, "")
		}
		if err := checkUnused(dir); (err != nil) != (test.kind != 0) || err != nil && model.KindOf(err) != test.kind {
			t.Errorf("with %v and the configuration %q: %v", test.files, test.config, err)
		}
	}
}
