package server

import (
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/server/internal/core/config"
)

// TestSignOutOnAFullDisk: it is not confirmed, ends the session at once all the same, and is stored
// when there is space again.
func TestSignOutOnAFullDisk(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const who = "/api/v1/session"
	n, disk := startNode(t), &moody{}
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNodeWith(t, n.dir, n.password, func(*config.Config) {}, func(made *Node) { disk.Committer, made.commits.To = made.commits.To, disk })
	stays, leaves := n.token, n.login(AdminName, n.password)
	stored := func() (count int) {
		if err := n.store.Records(t.Context(), "sessions", "", func(string, []byte) error { count++; return nil }); err != nil {
			t.Fatal(err)
		}
		return count
	}
	before := stored()

	disk.refuses.Store(true)
	if status, body := n.post("/banyan.api.v1.SessionService/Logout", leaves, "{}"); status == http.StatusOK || !strings.Contains(string(body), "the disk is full") {
		t.Errorf("a sign-out that is not stored: %d %s", status, body)
	}
	n.expectStatus("on the full disk", http.StatusUnauthorized, leaves, who)
	n.expectStatus("another session", http.StatusOK, stays, who)

	disk.refuses.Store(false)
	waittest.Until(t, "the sign-out is stored", func() bool { return stored() == before-1 })
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	n.expectStatus("after a restart", http.StatusUnauthorized, leaves, who)
	n.expectStatus("another session", http.StatusOK, stays, who)
}
