//go:build !faults

package fault

import (
	"net"
	"testing"
)

// TestNothingPlanted checks that an ordinary build has no injected bug, whatever the environment
// says.
func TestNothingPlanted(t *testing.T) {
	for _, name := range Names() {
		t.Setenv("BANYAN_FAULT", string(name))
		if Planted(name) {
			t.Errorf("%s is planted in a build without the tag", name)
		}
	}
}

// TestNothingIsHeard checks that an ordinary build cannot record a connection's plaintext.
func TestNothingIsHeard(t *testing.T) {
	t.Setenv("BANYAN_FAULT_HEAR", t.TempDir())
	conn, other := net.Pipe()
	defer conn.Close()
	defer other.Close()
	if Overheard(conn, "test") != conn {
		t.Error("a build without the tag can be listened to")
	}
}
