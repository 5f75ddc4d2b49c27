package backup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// TestProfiles checks that a backup includes the profiles that the node uses, also through symbolic
// links. Other files are skipped and reported, and do not prevent the backup.
func TestProfiles(t *testing.T) {
	f := newFixture(t, "berlin")
	elsewhere := filepath.Join(t.TempDir(), "pump")
	dir := filepath.Join(f.Dir, profileDir)
	if err := errors.Join(
		os.WriteFile(elsewhere, []byte("name: pump\n"), 0o600), os.Symlink(elsewhere, filepath.Join(dir, "pump.yaml")),
		os.Symlink(filepath.Join(dir, "absent"), filepath.Join(dir, "dangling.yaml")), os.Mkdir(filepath.Join(dir, "folder.yaml"), 0o700),
		os.WriteFile(filepath.Join(dir, "long.yaml"), make([]byte, maxPartBytes(profileDir+"/")+1), 0o600),
		os.WriteFile(filepath.Join(dir, "README"), nil, 0o600), os.WriteFile(filepath.Join(dir, ".meter.yaml.swp"), nil, 0o600),
	); err != nil {
		t.Fatal(err)
	}
	var leftOut []string
	f.LeftOut = func(name string, why error) {
		if why == nil {
			t.Errorf("%s is left out for no reason", name)
		}
		leftOut = append(leftOut, name)
	}
	file, _ := f.make()
	if want := []string{"profiles/dangling.yaml", "profiles/folder.yaml", "profiles/long.yaml"}; !slices.Equal(leftOut, want) {
		t.Errorf("left out are %v, expected %v", leftOut, want)
	}
	restored := filepath.Join(t.TempDir(), "node")
	if _, err := f.restore(file, restored); err != nil {
		t.Fatal(err)
	}
	if names := left(t, filepath.Join(restored, profileDir)); !slices.Equal(names, []string{"meter.yaml", "pump.yaml"}) {
		t.Errorf("restored are %v", names)
	}
	if content, err := os.ReadFile(filepath.Join(restored, profileDir, "pump.yaml")); string(content) != "name: pump\n" {
		t.Errorf("behind the link was %q, %v", content, err)
	}
}
