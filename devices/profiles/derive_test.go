package profiles

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/hashicorp/go-hclog"
)

func TestDerivedRegistriesShareOnlyShippedProfiles(t *testing.T) {
	t.Parallel()
	base, err := NewRegistry(Config{Checks: checks, Shipped: fstest.MapFS{"meter.yaml": {Data: []byte(good)}}})
	dir := t.TempDir()
	if err != nil || os.WriteFile(filepath.Join(dir, "own.yaml"), []byte(good), 0o600) != nil {
		t.Fatal("cannot set up the profiles:", err)
	}
	one, other := base.Derive(dir, hclog.NewNullLogger()), base.Derive(t.TempDir(), hclog.NewNullLogger())
	if one.named("meter") == nil || one.named("meter") != other.named("meter") {
		t.Error("the shipped profile is not shared")
	}
	if one.named("own") == nil || other.named("own") != nil || base.named("own") != nil {
		t.Error("a profile file is not seen by its own registry alone")
	}
}
