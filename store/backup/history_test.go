package backup

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

// addBlocks gives the node a history with block files of one size.
func (f *fixture) addBlocks(size int, names ...string) {
	f.t.Helper()
	live := filepath.Join(f.Dir, blockDir)
	if err := os.Mkdir(live, 0o700); err != nil {
		f.t.Fatal(err)
	}
	for _, name := range names {
		if err := writeNoise(filepath.Join(live, name), size); err != nil {
			f.t.Fatal(err)
		}
	}

	f.History = func(_ context.Context, file string) error {
		if err := os.Mkdir(file+"-blocks", 0o700); err != nil {
			return err
		}
		for _, name := range names {
			if err := os.Link(filepath.Join(live, name), filepath.Join(file+"-blocks", name)); err != nil {
				return err
			}
		}
		return writeNoise(file, 4096)
	}
}

func blockNames(count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("%016x.seg", 0x5f3a1b2c3d4e5+i))
	}
	return names
}

func contentOf(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestBlockFilesAreRestored(t *testing.T) {
	f, names := newFixture(t, "berlin"), blockNames(3)
	f.addBlocks(2*mib, names...)
	file, header := f.make()
	if header.BlockFiles != 3 || header.BlockBytes != 6*mib || !bytes.HasPrefix(contentOf(t, file), []byte("banyan-backup 2 ")) {
		t.Errorf("the header is %+v", header)
	}
	if scratch, _ := filepath.Glob(filepath.Join(f.Dir, ScratchPrefix+"*")); len(scratch) > 0 {
		t.Errorf("%v is left", scratch)
	}

	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "new")} {
		if _, err := f.restore(file, dir); err != nil {
			t.Fatal(err)
		}
		if found := left(t, filepath.Join(dir, blockDir)); !slices.Equal(found, names) {
			t.Fatalf("restored %v", found)
		}
		for _, name := range names {
			if !bytes.Equal(contentOf(t, dir, blockDir, name), contentOf(t, f.Dir, blockDir, name)) {
				t.Errorf("%s differs from the node's file", name)
			}
		}
	}
}

func TestVerifyNamesDamagedHistory(t *testing.T) {
	f := newFixture(t, "berlin")
	f.addBlocks(100, blockNames(1)...)
	f.VerifyHistory = func(_ context.Context, file string) (string, error) {
		return fmt.Sprint(left(t, file+"-blocks"), " is damaged"), nil
	}
	file, _ := f.make()

	m, err := Verify(t.Context(), file, f.key, t.TempDir(), nil)
	if want := fmt.Sprint(blockNames(1), " is damaged"); err != nil || m.HistoryProblem != want {
		t.Errorf("the manifest says %q: %v", m.HistoryProblem, err)
	}
}

func TestBackupWithoutBlockFilesHasTheFirstFormat(t *testing.T) {
	f := newFixture(t, "berlin")
	f.addBlocks(0)
	file, _ := f.make()
	line, _, _ := strings.Cut(string(contentOf(t, file)), "\n")
	if !strings.HasPrefix(line, "banyan-backup 1 ") || strings.Contains(line, "block_") {
		t.Errorf("the header is %s", line)
	}
}

func TestBlockFilesExceedTheLimitsOfOtherParts(t *testing.T) {
	const count = 9000 // their entries take more than maxManifest
	f := newFixture(t, "berlin")
	f.addBlocks(0, blockNames(count)...)
	file, _ := f.make()
	if m, err := Verify(t.Context(), file, f.key, t.TempDir(), nil); err != nil || m.BlockFiles != count {
		t.Errorf("%d block files: %v", m.BlockFiles, err)
	}
}

func TestBackupFailsWithAStrayFileAmongBlocks(t *testing.T) {
	f := newFixture(t, "berlin")
	f.addBlocks(1, "0005f3a1b2c3d4e5.tmp")
	_, err := Make(t.Context(), f.Source, filepath.Join(t.TempDir(), "berlin.banyan"), nil)
	kindIs(t, "the backup", err, model.KindCorrupt)
}

func TestNamesOfBlockFilesAreStrict(t *testing.T) {
	for _, name := range []string{
		"history.db-blocks", "history.db-blocks/../root.seg", "history.db-blocks/0005F3A1B2C3D4E5.seg", "history.db-blocks/005f3a1b2c3d4e5.seg",
		"history.db-blocks/0005f3a1b2c3d4e5.seg\n", "history.db-blocks/a/0005f3a1b2c3d4e5.seg", "/history.db-blocks/0005f3a1b2c3d4e5.seg",
		"node.db-blocks/0005f3a1b2c3d4e5.seg",
	} {
		kindIs(t, name, checkName(name), model.KindCorrupt)
	}
}

func TestManifestMustAgreeAboutBlockFiles(t *testing.T) {
	f := newFixture(t, "berlin")
	f.addBlocks(10, blockNames(2)...)
	whole, err := Make(t.Context(), f.Source, filepath.Join(t.TempDir(), "berlin.banyan"), nil)
	if err != nil {
		t.Fatal(err)
	}

	for what, change := range map[string]func(*Manifest){
		"another count": func(m *Manifest) { m.BlockFiles = 0 },
		"another size":  func(m *Manifest) { m.BlockBytes++ },
		"no database":   func(m *Manifest) { m.Parts[len(m.Parts)-3].Name = "events/00000001.db" },
	} {
		m := whole
		m.Parts = slices.Clone(whole.Parts)
		change(&m)
		kindIs(t, what, m.check(), model.KindCorrupt)
	}
}

func TestBlockFilesNeedRoomOnlyInTheBackup(t *testing.T) {
	f, disk := newFixture(t, "berlin"), smallDisk(t, 44*mib)
	f.moveTo(disk)
	f.addBlocks(10*mib, blockNames(4)...)

	file, _ := f.make()
	if _, err := Verify(t.Context(), file, f.key, disk, nil); err != nil {
		t.Error(err)
	}

	_, err := Make(t.Context(), f.Source, filepath.Join(disk, "berlin.banyan"), nil)
	kindIs(t, "a backup on the node's disk", err, model.KindExhausted)
	if !strings.Contains(fmt.Sprint(err), "are needed") {
		t.Errorf("it was not refused at once: %v", err)
	}
}
