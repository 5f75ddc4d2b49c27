package pki

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"banyan/model"
)

// MostSuccessions is how many of its newest rotation documents a node stores and presents. A peer
// that missed more rotations cannot verify the node, and neither can a new peer once the first
// document is dropped. Each is about 650 bytes, and all are sent in every handshake, which is
// limited to 64 KiB. That is enough for five years of monthly rotations.
const MostSuccessions = 64

// successionsID identifies the link certificate extension that holds rotation documents, oldest
// first, each with a 2-byte length prefix. It is not critical, so older versions still accept the
// certificate.
var successionsID = asn1.ObjectIdentifier{2, 25, 1398361922}

func successionsExtension(documents [][]byte) pkix.Extension {
	var value []byte
	for _, d := range documents {
		value = append(binary.BigEndian.AppendUint16(value, uint16(len(d))), d...)
	}
	return pkix.Extension{Id: successionsID, Value: value}
}

// successionsOf returns the rotation documents in a leaf. If the extension is malformed, it returns
// those that can be read.
func successionsOf(leaf *x509.Certificate) [][]byte {
	i := slices.IndexFunc(leaf.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(successionsID) })
	if i < 0 {
		return nil
	}
	var documents [][]byte
	for rest := leaf.Extensions[i].Value; len(rest) > 2 && len(documents) < MostSuccessions; {
		size := int(binary.BigEndian.Uint16(rest))
		if size > len(rest)-2 {
			break
		}
		documents = append(documents, rest[2:2+size])
		rest = rest[2+size:]
	}
	return documents
}

// successor follows the rotation documents in a leaf from a valid pinned root. It returns the root
// that signed the leaf and the pinned root it started from, or nil. Every root in the chain must be
// valid now, so that a stolen key of an expired root is useless.
func successor(leaf *x509.Certificate, node model.NodeID, pinned []*x509.Certificate, now time.Time) (root, from *x509.Certificate) {
	documents := successionsOf(leaf)
	for _, issuer := range pinned {
		// Skip the documents that led to the pinned root itself.
		behind := slices.IndexFunc(documents, func(d []byte) bool { return bytes.Contains(d, issuer.Raw) }) + 1
		root := verifyRotations(leaf, issuer, documents[behind:], func(document []byte, issuer *x509.Certificate) (Succession, error) {
			return VerifySuccession(document, node, []*x509.Certificate{issuer}, now)
		})
		if root != nil {
			return root, issuer
		}
	}
	return nil, nil
}

// descendant returns the root that signed a leaf, if the leaf's rotation documents form an unbroken
// chain to it from the node's first root. Dates are not checked, because the first root has usually
// expired. It therefore shows which node the root belongs to, but does not rule out a stolen
// earlier key.
func descendant(leaf *x509.Certificate, node model.NodeID, first *x509.Certificate) *x509.Certificate {
	return verifyRotations(leaf, first, successionsOf(leaf), func(document []byte, issuer *x509.Certificate) (Succession, error) {
		s, signed, err := parseSuccession(document)
		if err == nil && (s.Node != node || !signedBy(issuer, document[:signed], document[signed:])) {
			err = errBrokenRotation
		}
		return s, err
	})
}

var errBrokenRotation = errors.New("the root rotation is not signed by the previous root")

// verifyRotations verifies a chain of rotation documents from issuer, and returns the last root if that
// signed the leaf. Any unauthenticated client can trigger it, so it verifies just one signature per
// document, and checks the leaf first.
func verifyRotations(leaf, issuer *x509.Certificate, documents [][]byte, verify func(document []byte, issuer *x509.Certificate) (Succession, error)) *x509.Certificate {
	if len(documents) == 0 {
		return nil
	}
	last, _, err := parseSuccession(documents[len(documents)-1])
	if err != nil || checkRoot(last.Root) != nil || leaf.CheckSignatureFrom(last.Root) != nil {
		return nil
	}
	for _, document := range documents {
		s, err := verify(document, issuer)
		if err != nil {
			return nil
		}
		issuer = s.Root
	}
	return issuer
}
