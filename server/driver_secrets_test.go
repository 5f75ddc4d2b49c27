package server

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/server/internal/core/config"
)

// A new leader, like a restored node, has the store but not the file of the member that led before.
func TestOPCUACertificateComesFromTheStore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "site")
	made, err := Init(t.Context(), dir, "site", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, func(cfg *config.Config) { cfg.Name, cfg.Drivers = "site", nil })
	thumbprint := func(device string) string {
		n.ok(n.token, "create "+device+" opcua", "url=opc.tcp://127.0.0.1:"+porttest.ReservePort(t))
		return n.ok(n.token, "call "+device+":certificates")["thumbprint"]
	}

	first := thumbprint("/devices/a")
	if err := os.Remove(filepath.Join(dir, "opcua-client.pem")); err != nil {
		t.Fatal(err)
	}
	if second := thumbprint("/devices/b"); first == "" || second != first {
		t.Errorf("the certificate was %s and is %s", first, second)
	}

	stored, found, err := n.store.Record(t.Context(), driverSecretSpace, "opcua-client.pem")
	if !found || bytes.Contains(stored, []byte("PRIVATE KEY")) {
		t.Errorf("the key is not stored encrypted: found %v, error %v", found, err)
	}
}
