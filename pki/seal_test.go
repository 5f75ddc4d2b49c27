package pki

import (
	"bytes"
	"crypto/sha256"
	"testing"
)

// TestDigest checks that a digest is stable for one key, and differs for any other.
func TestDigest(t *testing.T) {
	dir, text := t.TempDir(), []byte("correct horse")
	first, err := CreateSealer(dir)
	if err != nil {
		t.Fatal(err)
	}
	again, err := LoadSealer(dir)
	if err != nil {
		t.Fatal(err)
	}
	other, err := CreateSealer(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	digest, plain := first.Digest(text), sha256.Sum256(text)
	if !bytes.Equal(digest, again.Digest(text)) {
		t.Error("another digest after the key was read again")
	}
	if bytes.Equal(digest, other.Digest(text)) || bytes.Equal(digest, plain[:]) || bytes.Equal(digest, first.Digest([]byte("correct house"))) {
		t.Error("the digest does not depend on the key and the text")
	}
}
