package pki

import (
	"crypto/ecdh"
	"crypto/hpke"

	"banyan/model"
)

// An envelope is data that one node has encrypted for another, so that a node in between can relay it
// without reading it. It is HPKE (RFC 9180) with X25519 and ChaCha20-Poly1305, and does not say who made it.

var envelopeKEM = hpke.DHKEM(ecdh.X25519())

// envelopeKey derives the private key, which all members of a cluster then share.
func (s *Sealer) envelopeKey() hpke.PrivateKey {
	key, _ := envelopeKEM.DeriveKeyPair(hmacSum(s.digestKey, "\x00banyan envelopes")) // X25519 accepts any 32 bytes
	return key
}

// EnvelopeKey returns the public key with which other nodes encrypt for this one.
func (s *Sealer) EnvelopeKey() []byte { return s.envelopeKey().PublicKey().Bytes() }

// SealEnvelope encrypts for the node that has an EnvelopeKey. It opens only for the same purpose.
func SealEnvelope(key, plain []byte, purpose string) ([]byte, error) {
	public, err := envelopeKEM.NewPublicKey(key)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "the other node's key cannot be read: %w", err)
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.ChaCha20Poly1305(), []byte(purpose), plain)
}

// OpenEnvelope reverses SealEnvelope.
func (s *Sealer) OpenEnvelope(sealed []byte, purpose string) ([]byte, error) {
	plain, err := hpke.Open(s.envelopeKey(), hpke.HKDFSHA256(), hpke.ChaCha20Poly1305(), []byte(purpose), sealed)
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "it was not encrypted for this node, or is damaged")
	}
	return plain, nil
}
