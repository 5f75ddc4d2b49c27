package needs

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSocketFitsWhateverTMPDIRIs(t *testing.T) {
	long := filepath.Join(t.TempDir(), strings.Repeat("long", 30))
	if err := os.Mkdir(long, 0o700); err != nil {
		t.Fatal(err)
	}

	for _, parent := range []string{os.TempDir(), long} {
		t.Setenv("TMPDIR", parent)
		listener, err := net.Listen("unix", filepath.Join(SocketDir(t), strings.Repeat("s", 32)))
		if err != nil {
			t.Fatal(err)
		}
		_ = listener.Close()
	}
}
