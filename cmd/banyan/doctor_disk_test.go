package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"banyan/cmd/banyan/internal/admin"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/doctor"
)

func TestDoctorReportsAHungDisk(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), setup.ConfigName)
	if err := os.WriteFile(config, []byte("name: hq\ndata: .\nlisteners: {api: '127.0.0.1:8443', links: '127.0.0.1:7443'}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		found, err := admin.CheckLocal(t.Context(), config, func(ctx context.Context, _ string) { <-ctx.Done() })
		if err != nil || len(found) != 1 || found[0].Check != "disk" || found[0].State != doctor.Failed {
			t.Errorf("%+v, %v", found, err)
		}
	})
}
