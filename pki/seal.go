package pki

import (
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"path/filepath"

	"banyan/internal/sys/atomicfile"
	"banyan/model"

	"golang.org/x/crypto/chacha20poly1305"
)

// Sealer encrypts secret settings at rest, with a key stored beside the database. A copy of the
// database alone, as in a support bundle, reveals no secrets, but anyone who can read the whole
// directory can decrypt them. It is safe for concurrent use.
type Sealer struct {
	aead      cipher.AEAD
	nameKey   []byte // derived key for Name
	digestKey []byte // derived key for Digest
}

// CreateSealer generates the key in dir. It fails with model.KindExists if there is one already,
// because a new key would make all stored secrets unreadable.
func CreateSealer(dir string) (*Sealer, error) {
	if err := atomicfile.MakeDirs(dir, 0o700); err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot create the directory: %w", err)
	}
	key := make([]byte, chacha20poly1305.KeySize)
	_, _ = rand.Read(key) // never fails
	if err := createFile(filepath.Join(dir, SecretFile), key, 0o600); err != nil {
		return nil, err
	}
	return LoadSealer(dir)
}

// LoadSealer reads the key in dir.
func LoadSealer(dir string) (*Sealer, error) {
	path := filepath.Join(dir, SecretFile)
	key, err := readFile(path, groupAndOtherBits)
	if err != nil {
		return nil, err
	}
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, damaged(path, "it does not have 32 bytes")
	}
	return &Sealer{aead, hmacSum(key, "banyan names"), hmacSum(key, "banyan digests")}, nil
}

// Name returns a keyed hash of text, as an opaque name. It is stable for as long as the key is, and
// reveals nothing about text to anyone without the key.
func (s *Sealer) Name(text string) string { return hex.EncodeToString(hmacSum(s.nameKey, text)) }

// Digest returns a keyed hash with which this node can detect changes. Unlike a plain hash, it
// cannot be used to guess a password without the key.
func (s *Sealer) Digest(data []byte) []byte { return hmacSum(s.digestKey, string(data)) }

func hmacSum(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	_, _ = h.Write([]byte(text))
	return h.Sum(nil)
}

// sealVersion is the first byte of every encrypted value. Version 1 is XChaCha20-Poly1305, whose
// nonces are long enough to be random, so there is no counter to lose.
const sealVersion = 1

// Seal encrypts a setting's value. It can be decrypted only for the same setting of the same
// context, so that someone with write access to the database cannot move a secret to a place that
// would expose it.
func (s *Sealer) Seal(plain []byte, context model.ContextID, setting string) []byte {
	sealed := make([]byte, 1+s.aead.NonceSize(), 1+s.aead.NonceSize()+len(plain)+s.aead.Overhead())
	sealed[0] = sealVersion
	_, _ = rand.Read(sealed[1:]) // never fails
	return s.aead.Seal(sealed, sealed[1:], plain, associatedData(context, setting))
}

// Open reverses Seal. It returns model.KindCorrupt if the value was not encrypted with this key for
// this setting.
func (s *Sealer) Open(sealed []byte, context model.ContextID, setting string) ([]byte, error) {
	if nonce := s.aead.NonceSize(); len(sealed) > nonce && sealed[0] == sealVersion {
		if plain, err := s.aead.Open(nil, sealed[1:1+nonce], sealed[1+nonce:], associatedData(context, setting)); err == nil {
			return plain, nil
		}
	}
	return nil, &model.Error{Kind: model.KindCorrupt, Op: "decrypt secret", Name: setting, Detail: "the secret cannot be decrypted with this node's " + SecretFile,
		Remedy: "restore " + SecretFile + " from the same backup as the database, or set the secret again"}
}

// associatedData returns the additional authenticated data that binds an encrypted value to its
// context and setting. Context IDs have a fixed length, so the encoding is unambiguous.
func associatedData(context model.ContextID, setting string) []byte {
	b := append([]byte("banyan seal\n"), context.Node[:]...)
	b = binary.BigEndian.AppendUint64(b, context.Epoch.Ordinal)
	b = binary.BigEndian.AppendUint64(b, context.Epoch.Random)
	b = binary.BigEndian.AppendUint64(b, context.Number)
	return append(b, setting...)
}
