package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"time"

	"banyan/model"
)

// successionBlock is the PEM type of rotation documents in RootFile.
const successionBlock = "BANYAN SUCCESSION"

// Rotate generates a new root, valid for lifetime, and a rotation document signed by the old root.
// It atomically replaces RootFile, dropping the old key, before the new key signs anything. A peer
// therefore never pins a root that a crash could undo, and a later thief of the file cannot sign as
// an earlier root. Leaves switch to the new root at their next renewal.
func (a *Authority) Rotate(now time.Time, lifetime time.Duration) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	next, err := a.rotatedState(now, lifetime)
	if err != nil {
		return err
	}
	return a.commit(next)
}

// Provisional is like Rotate, but keeps the new root in memory until Confirm. It is for a node
// whose root has expired according to its clock. If the clock is wrong, a restart brings back the
// old, valid root. CAFile lists the new root, so that users can reach the node to repair it.
func (a *Authority) Provisional(now time.Time, lifetime time.Duration) error {
	a.mu.Lock()
	next, err := a.rotatedState(now, lifetime)
	if err == nil {
		next.provisional = true
		a.state = next
	}
	a.mu.Unlock()
	if err != nil {
		return err
	}
	return a.writeCA()
}

// Confirm stores a provisional root. It does nothing if the root is already stored.
func (a *Authority) Confirm() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.state.provisional {
		return nil
	}
	next := a.state
	next.provisional = false
	return a.commit(next)
}

// IsProvisional reports whether the root comes from Provisional and is not yet confirmed.
func (a *Authority) IsProvisional() bool { return a.rootState().provisional }

// Successions returns the number of stored rotation documents.
func (a *Authority) Successions() int { return len(a.rootState().successions) }

// Born returns when the root was created.
func (a *Authority) Born() time.Time { return a.Root().NotBefore.Add(rootBackdate) }

// DueAt returns when the root should be rotated: after two thirds of its validity, or of lifetime
// if that is shorter.
func (a *Authority) DueAt(lifetime time.Duration) time.Time {
	root, born := a.Root(), a.Born()
	return born.Add(min(root.NotAfter.Sub(born), lifetime) * 2 / 3)
}

// rotatedState generates the state that results from a rotation. a.mu must be held.
func (a *Authority) rotatedState(now time.Time, lifetime time.Duration) (rootState, error) {
	old := a.state
	if now.Before(old.root.NotBefore) {
		return rootState{}, &model.Error{Kind: model.KindInvalid, Op: "rotate the root", Detail: "this node's root is " + validity(old.root, now), Remedy: "set this machine's clock"}
	}
	key, err := newKey()
	if err != nil {
		return rootState{}, err
	}
	root, err := selfSigned(key, old.root.Subject.CommonName, now, lifetime)
	if err != nil {
		return rootState{}, err
	}
	document, err := signRotation(old.key, a.id, root, now.Add(-rootBackdate))
	if err != nil {
		return rootState{}, err
	}
	made := rootState{key: key, root: root, first: old.first, successions: append(old.successions[:len(old.successions):len(old.successions)], document)}
	if len(old.successions) == 0 {
		made.first = old.root
	}
	if over := len(made.successions) - MostSuccessions; over > 0 {
		made.first, made.successions = nil, made.successions[over:]
	}
	return made, nil
}

// commit stores a state and starts using it. a.mu must be held.
func (a *Authority) commit(next rootState) error {
	data, err := next.encode()
	if err == nil && a.Share != nil {
		err = a.Share(RootFile, data)
	}
	if err != nil {
		return err
	}
	if err := replaceFile(filepath.Join(a.dir, RootFile), data, 0o600); err != nil {
		return err
	}
	a.state = next
	return a.writeCAOf(next)
}

// newest returns the current root and the previous one, which may have signed certificates that are
// still valid.
func (r rootState) newest() []*x509.Certificate {
	roots := []*x509.Certificate{r.root}
	switch n := len(r.successions); {
	case n > 1:
		if s, _, err := parseSuccession(r.successions[n-2]); err == nil {
			roots = append(roots, s.Root)
		}
	case n == 1 && r.first != nil:
		roots = append(roots, r.first)
	}
	return roots
}

// writeCA writes CAFile if it is missing or differs.
func (a *Authority) writeCA() error { return a.writeCAOf(a.rootState()) }

// writeCAOf writes the current root to CAFile, and also the previous root while the API's
// certificate is signed by that.
func (a *Authority) writeCAOf(state rootState) error {
	roots := state.newest()
	if len(roots) > 1 && !a.signedAPI(roots[1]) {
		roots = roots[:1]
	}
	path := filepath.Join(a.dir, CAFile)
	want := encodeCertificates(roots...)
	if have, err := os.ReadFile(path); err == nil && bytes.Equal(have, want) {
		return nil
	}
	return replaceFile(path, want, 0o644)
}

func (a *Authority) signedAPI(root *x509.Certificate) bool {
	path := filepath.Join(a.dir, APIFile)
	data, err := readFile(path, groupAndOtherBits)
	if err != nil {
		return false
	}
	_, certificates, err := decodePEM(path, data)
	return err == nil && certificates[0].CheckSignatureFrom(root) == nil
}

// encode returns the content of RootFile: the key, the root, the first root if it differs, and the
// rotation documents.
func (r rootState) encode() ([]byte, error) {
	certificates := []*x509.Certificate{r.root}
	if r.first != nil {
		certificates = append(certificates, r.first)
	}
	data, err := encodePEM(r.key, certificates...)
	for _, s := range r.successions {
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: successionBlock, Bytes: s})...)
	}
	return data, err
}

// readRootState reads RootFile. It refuses rotation documents that do not form an unbroken chain to the
// root, because peers would reject a node that presented them.
func readRootState(path string) (rootState, model.NodeID, error) {
	data, err := readFile(path, groupAndOtherBits)
	if err != nil {
		return rootState{}, model.NodeID{}, err
	}
	key, certificates, successions, err := decodeBlocks(path, data)
	if err != nil {
		return rootState{}, model.NodeID{}, err
	}
	state := rootState{key: key, root: certificates[0], successions: successions}
	if err := checkRoot(state.root); err != nil {
		return rootState{}, model.NodeID{}, damaged(path, err.Error())
	}
	switch {
	case len(certificates) > 2, len(certificates) > 1 && len(successions) == 0:
		return rootState{}, model.NodeID{}, damaged(path, "it holds more than one certificate")
	case len(successions) == 0:
		return state, Fingerprint(state.root), nil
	case len(certificates) == 2:
		state.first = certificates[1]
	}
	id, err := state.verifyChain()
	if err != nil {
		return rootState{}, model.NodeID{}, damaged(path, err.Error())
	}
	return state, id, nil
}

// verifyChain checks that the rotation documents lead to the root, and returns their node ID.
func (r rootState) verifyChain() (model.NodeID, error) {
	var id model.NodeID
	issuer := r.first
	for i, document := range r.successions {
		s, signed, err := parseSuccession(document)
		if err != nil {
			return id, err
		}
		if i == 0 {
			id = s.Node
		}
		if s.Node != id || issuer != nil && !signedBy(issuer, document[:signed], document[signed:]) {
			return id, model.Errorf(model.KindCorrupt, "its root rotation documents do not form a chain")
		}
		issuer = s.Root
	}
	wrongStart := r.first != nil && Fingerprint(r.first) != id
	if wrongStart || !issuer.Equal(r.root) || len(r.successions) > MostSuccessions {
		return id, model.Errorf(model.KindCorrupt, "its root rotation documents do not lead to its root")
	}
	return id, nil
}
