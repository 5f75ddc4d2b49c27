package revocations

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"banyan/model"
	"banyan/pki"
)

func FuzzSetting(f *testing.F) {
	f.Add(encode(model.String("/devices/**")))
	f.Add(encode(model.Bool(false)))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		value, err := decode(encoded)
		if err != nil {
			return
		}
		if again, err := decode(encode(value)); err != nil || !bytes.Equal(encode(again), encode(value)) {
			t.Errorf("%v came back as %v: %v", value, again, err)
		}
	})
}

func FuzzRecordFile(f *testing.F) {
	sealer, err := pki.CreateSealer(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	whole := seal(sealer, suffix, record{Revoked: 7})
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add(seal(sealer, pendingFile, record{Revoked: 8}))
	f.Fuzz(func(t *testing.T, content []byte) {
		file := filepath.Join(t.TempDir(), "a"+suffix)
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		var found record
		if readFile(file, sealer, suffix, &found) == nil && found.Revoked != 7 {
			t.Errorf("a record that the node has not written is accepted: %+v", found)
		}
	})
}
