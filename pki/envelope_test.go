package pki

import "testing"

func TestEnvelopeOpensOnlyAtItsNodeAndForItsPurpose(t *testing.T) {
	dir := t.TempDir()
	target, _ := CreateSealer(dir)
	relay, _ := CreateSealer(t.TempDir())
	sealed, err := SealEnvelope(target.EnvelopeKey(), []byte("hush"), "move")
	if err != nil {
		t.Fatal(err)
	}

	restarted, _ := LoadSealer(dir)
	if plain, err := restarted.OpenEnvelope(sealed, "move"); string(plain) != "hush" {
		t.Errorf("got %q, %v", plain, err)
	}
	if _, err := relay.OpenEnvelope(sealed, "move"); err == nil {
		t.Error("another node has opened it")
	}
	if _, err := target.OpenEnvelope(sealed, "ticket"); err == nil {
		t.Error("it has opened for another purpose")
	}
}
