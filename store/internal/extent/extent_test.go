package extent

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"banyan/model"
)

// FuzzRead checks that an extent which is accepted is written back as the same bytes.
func FuzzRead(f *testing.F) {
	epochs := model.Chain{{Epoch: model.Epoch{Ordinal: 1, Random: 7}, First: 1}}
	f.Add(written(f, &Extent{Writer: epochs[0].Epoch, Ordinal: 3, Now: Counters{Key: 9, Number: 5}, Epochs: epochs}))

	f.Fuzz(func(t *testing.T, raw []byte) {
		name := filepath.Join(t.TempDir(), "events.extent")
		if err := os.WriteFile(name, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if x := Read(name, epochs); x != nil && !bytes.Equal(written(t, x), raw) {
			t.Errorf("%x came back as %x", raw, written(t, x))
		}
	})
}

// written returns the content of an extent's file.
func written(t testing.TB, x *Extent) []byte {
	t.Helper()
	file, err := Open(filepath.Join(t.TempDir(), "events.extent"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Put(x); err != nil {
		t.Fatal(err)
	}

	raw, err := os.ReadFile(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
