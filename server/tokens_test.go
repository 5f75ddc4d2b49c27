package server

import (
	"crypto/sha256"
	"testing"

	"banyan/model"
	"banyan/store"
)

// TestDamagedTokenIsReadOnce: a token that can never be read is of no use, and costs the requests by other tokens nothing.
func TestDamagedTokenIsReadOnce(t *testing.T) {
	n := startNode(t)
	made := n.must(Request{Op: OpCall, Path: model.MustPath("/users/admin"), Name: functionCreateToken, Arguments: []model.Argument{textArgument("name", "x")}})
	hash := tokenHash(sha256.Sum256([]byte(made.Results[0].Value.Text())))
	damaged := store.Create{ID: n.commits.NewID(), Path: model.MustPath("/users/admin/tokens/damaged"), Schema: n.kinds[KindToken].Schema.Hash}
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{damaged}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.auth.tokens.byID(t.Context(), damaged.ID); model.KindOf(err) != model.KindCorrupt {
		t.Errorf("a token without a hash is read with %v", err)
	}
	if _, good := n.auth.tokens.caller(t.Context(), hash, "127.0.0.1:1"); !good {
		t.Error("the other token is refused")
	}
	n.auth.tokens.mu.Lock()
	defer n.auth.tokens.mu.Unlock()
	if n.auth.tokens.stale {
		t.Error("all tokens are read again for each request")
	}
}
