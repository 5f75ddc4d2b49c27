package server

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// TestRESTCreatedIDs checks that the response to a creation has the context's ID in the tree: locally
// and two nodes away, for immediate and durable requests, and on a retry.
func TestRESTCreatedIDs(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, middle, owner := startNode(t), makeNode(t, "middle"), makeNode(t, "owner")
	linkUp(middle, &linkedNode{t: t, Node: n.Node}, "middle", "/middle", "configure")
	linkUp(owner, middle, "owner", "/owner", "configure")
	(&linkedNode{t: t, Node: n.Node}).waits("/middle/owner/system:name", is("owner good"))
	for i, at := range []string{"/devices/a", "/devices/b?until=1m", "/middle/owner/devices/a", "/middle/owner/devices/b?until=1m"} {
		path, query, kept := strings.Cut(at, "?")
		if kept {
			query = "?" + query
		}
		key := "Idempotency-Key: " + strings.Repeat(string(rune('a'+i)), 32)
		for range 2 {
			answer := n.rest(n.token, http.MethodPost, "/contexts"+query, `{"path":"`+path+`","kind":"simulator"}`, key)
			var created rest.Created
			if err := json.Unmarshal(answer.raw, &created); err != nil || answer.status != http.StatusCreated {
				t.Fatalf("%s: %d %s", at, answer.status, answer.raw)
			}
			waittest.Until(t, path+" shows", func() bool { return n.router.Has(model.MustPath(path)) })
			if c, _ := n.tree.Lookup(model.MustPath(path)); created.ID != c.ID.String() {
				t.Errorf("%s: created %q, and the tree has %s", at, created.ID, c.ID)
			}
		}
	}
	owner.stop()
	waiting := n.rest(n.token, http.MethodPost, "/contexts?until=1m", `{"path":"/middle/owner/devices/c","kind":"simulator"}`, "Prefer: respond-async")
	var created rest.Created
	if err := json.Unmarshal(waiting.raw, &created); err != nil || waiting.status != http.StatusAccepted || created.ID != "" {
		t.Errorf("what is not done yet has an ID: %d %s", waiting.status, waiting.raw)
	}
}
