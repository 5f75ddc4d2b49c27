package failover

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestFileThatCannotFitIsNotReceived(t *testing.T) {
	leader, follower := net.Pipe()
	defer follower.Close()
	go func() {
		defer leader.Close()
		_ = send(leader, &fileHeader{Name: databaseFile, Size: 1 << 60})
	}()

	dir := t.TempDir()
	err := receiveFiles(follower, dir, nil)
	if left, _ := os.ReadDir(dir); !errors.Is(err, syscall.ENOSPC) || len(left) > 0 {
		t.Errorf("%v, and %v is left", err, left)
	}
}
