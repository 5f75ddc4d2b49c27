package server

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
)

// TestPasswordIsNotTriedByItsRequest checks that the stored record of a request that set a password
// cannot be used to guess passwords without the node's key.
func TestPasswordIsNotTriedByItsRequest(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("alice", rule("/**", model.RightView))
	q := setRequest("/users/alice", auth.SettingPassword, model.String("battery staple"))
	q.ID = [16]byte{1}
	n.must(q)
	known, there, err := n.store.Request(t.Context(), q.ID)
	if err != nil || !there {
		t.Fatal(there, err)
	}
	whole := q.Whole(n.admin())
	if plain := sha256.Sum256(whole); bytes.Equal(known.Digest, plain[:]) {
		t.Error("a plain hash of the request lies on the disk")
	}
	if !bytes.Equal(known.Digest, n.sealer.Digest(whole)) {
		t.Error("the digest is not one of what was asked for")
	}
}
