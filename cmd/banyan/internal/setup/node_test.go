package setup

import (
	"errors"
	"os"
	"slices"
	"testing"
)

// TestReachedAt checks that a node that listens on one address is reachable there and has a
// certificate for it, without the address being configured twice.
func TestReachedAt(t *testing.T) {
	for _, test := range []struct {
		api   string
		given []string
		want  []string
		login string
	}{
		{"127.0.0.1:8443", nil, nil, "https://127.0.0.1:8443"},
		{"localhost:8443", nil, nil, "https://localhost:8443"},
		{"10.0.0.5:8443", nil, []string{"10.0.0.5", "localhost", "127.0.0.1", "::1"}, "https://10.0.0.5:8443"},
		{"[fd00::5]:8443", nil, []string{"fd00::5", "localhost", "127.0.0.1", "::1"}, "https://[fd00::5]:8443"},
		{"hq.example:8443", nil, []string{"hq.example", "localhost", "127.0.0.1", "::1"}, "https://hq.example:8443"},
		{"10.0.0.5:8443", []string{"hq.example"}, []string{"hq.example"}, "https://hq.example:8443"},
		{"0.0.0.0:8443", nil, nil, "https://localhost:8443"},
		{"[::]:8443", nil, nil, "https://localhost:8443"},
		{":8443", nil, nil, "https://localhost:8443"},
	} {
		hosts := DefaultHosts(test.api, test.given)
		if !slices.Equal(hosts, test.want) {
			t.Errorf("at %s with %v the certificate is for %v, expected %v", test.api, test.given, hosts, test.want)
		}
		if login := LoginAddress(NodeFile("x", test.api, "127.0.0.1:7443"), hosts); login != test.login {
			t.Errorf("at %s with %v one logs in at %s, expected %s", test.api, test.given, login, test.login)
		}
	}
}

// TestKeyBesideTheNode checks that the recovery key cannot be placed in the node's directory, even
// through another name for it.
func TestKeyBesideTheNode(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("node", 0o700), os.Symlink("node", "other")); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		dir, key string
		within   bool
	}{
		{".", "x.key", true}, {"node", "node/x.key", true}, {"node", "other/x.key", true}, {"other", "node/x.key", true}, {"new", "new/x.key", true}, {"new", "new/keys/x.key", true},
		{"node", "x.key", false}, {"other", "x.key", false}, {"new", "node/x.key", false}, {"node", "node.key", false},
	} {
		if within := Contains(test.dir, test.key); within != test.within {
			t.Errorf("%s in %s: %t", test.key, test.dir, within)
		}
	}
}
