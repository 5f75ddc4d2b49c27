package server

import (
	"net/http"
	"testing"
)

func TestDisksBelowAPathThatIsNoContext(t *testing.T) {
	t.Parallel()
	n := startCloudNode(t, "hq", nil)
	n.ok(n.token, "create /devices/hall/a simulator")
	n.expectStatus("a folder without disks", http.StatusOK, n.token, "/v1/disks?path=/devices/hall")
	n.expectStatus("a path with nothing", http.StatusNotFound, n.token, "/v1/disks?path=/devices/none")
	n.expectStatus("a hidden folder", http.StatusNotFound, n.userWith("other", "/devices/yard/**", "view"), "/v1/disks?path=/devices/hall")
}
