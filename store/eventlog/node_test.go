package eventlog

import (
	"crypto/sha256"
	"testing"

	"banyan/model"
	"banyan/store"
)

var nodeA = model.NodeID(sha256.Sum256([]byte("a")))

// node is the store that a test's logs belong to.
type node struct {
	*store.Store
	cfg store.Config
	t   testing.TB
}

func openNode(t testing.TB, cfg store.Config) *node {
	t.Helper()
	if cfg.Node.IsZero() {
		cfg.Node = nodeA
	}
	s, err := store.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return &node{s, cfg, t}
}

// reopen closes the node and opens its directory again.
func (n *node) reopen() *node {
	n.t.Helper()
	if err := n.Close(); err != nil {
		n.t.Fatal(err)
	}
	return openNode(n.t, store.Config{Dir: n.cfg.Dir, Node: n.cfg.Node})
}
