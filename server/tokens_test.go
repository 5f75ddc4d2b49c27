package server

import (
	"crypto/sha256"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// TestDamagedTokenIsReadOnce checks that an undecodable token is unusable, and does not slow down
// requests with other tokens.
func TestDamagedTokenIsReadOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	made := n.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/users/admin"), Name: auth.FunctionCreateToken, Arguments: []model.Argument{textArgument("name", "x")}})
	hash := auth.TokenHash(sha256.Sum256([]byte(made.Results[0].Value.Text())))
	damaged := store.Create{ID: n.commits.NewID(), Path: model.MustPath("/users/admin/tokens/damaged"), Schema: n.kinds[controller.KindToken].Schema.Hash}
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{damaged}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.auth.Tokens.ByID(t.Context(), damaged.ID); model.KindOf(err) != model.KindCorrupt {
		t.Errorf("a token without a hash is read with %v", err)
	}
	if _, good := n.auth.Tokens.Caller(t.Context(), hash, "127.0.0.1:1"); !good {
		t.Error("the other token is refused")
	}
	if n.auth.Tokens.NeedsReload() {
		t.Error("all tokens are read again for each request")
	}
}
