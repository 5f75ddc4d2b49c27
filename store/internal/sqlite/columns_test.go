package sqlite

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"banyan/model"
	wire "banyan/proto"
)

// FuzzContextIDs checks that IDs read from files round-trip.
func FuzzContextIDs(f *testing.F) {
	f.Add(make([]byte, 56))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if id, err := DecodeID(raw); err == nil && !bytes.Equal(EncodeID(id), raw) {
			t.Errorf("%x came back as %x", raw, EncodeID(id))
		}
	})
}

// FuzzValuesAndSchemas checks that a stored value round-trips, and that a schema needs its own hash.
func FuzzValuesAndSchemas(f *testing.F) {
	text, _ := EncodeValue(model.String("text"))
	f.Add(text)
	schema, err := wire.NewSchema(model.Schema{Kind: "device"})
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(schema.Raw))

	f.Fuzz(func(t *testing.T, raw []byte) {
		if value, err := DecodeValue(raw); err == nil {
			encoded, _ := EncodeValue(value)
			if again, err := DecodeValue(encoded); err != nil || !again.Equal(value) {
				t.Errorf("%s came back as %s: %v", value, again, err)
			}
		}

		hash := sha256.Sum256(raw)
		if schema, err := DecodeSchema(hash[:], raw); err == nil && schema.Hash != hash {
			t.Errorf("the schema has the hash %s, want %x", schema.Hash, hash)
		}
		hash[0]++
		if _, err := DecodeSchema(hash[:], raw); err == nil {
			t.Error("a schema was accepted under another hash")
		}
	})
}
