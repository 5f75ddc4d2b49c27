package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// TestRestoreToHome restores into a service's home directory, which already has hidden files. Files
// that root restores there must belong to the service.
func TestRestoreToHome(t *testing.T) {
	needs.Root(t)
	f := newFixture(t, "berlin")
	file, _ := f.make()
	home := t.TempDir()
	if err := errors.Join(os.WriteFile(filepath.Join(home, ".bash_logout"), nil, 0o644), os.Chown(home, 4711, 4712)); err != nil {
		t.Fatal(err)
	}
	if _, err := f.restore(file, home); err != nil {
		t.Fatal(err)
	}
	if err := filepath.WalkDir(home, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() == ".bash_logout" {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 4711 || owner.Gid != 4712 {
			t.Errorf("%s is of %d:%d", path, owner.Uid, owner.Gid)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

// TestRestoreAfterCut checks that the remains of an interrupted restore, including its keys, are
// named and are not mistaken for a node.
func TestRestoreAfterCut(t *testing.T) {
	f := newFixture(t, "berlin")
	file, _ := f.make()
	for name, moved := range map[string][]string{"while writing": nil, "while moving": {"ca.pem", partDatabase}} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, stagingName), 0o700); err != nil {
			t.Fatal(err)
		}
		for _, part := range moved {
			if err := os.WriteFile(filepath.Join(dir, part), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		_, err := f.restore(file, dir)
		kindIs(t, name, err, model.KindExists)
		if !strings.Contains(err.Error(), "was cut off") || !strings.Contains(err.Error(), "remove "+filepath.Join(dir, stagingName)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
