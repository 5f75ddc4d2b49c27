package acme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"

	"banyan/model"
	"banyan/store"
)

// The state is one encrypted record. So it is in backups, and a cluster's next leader has it.
const recordSpace, recordKey = "acme", "state"

// state is the stored account and certificate. Keys and certificates are in DER.
type state struct {
	Account   []byte   `json:"account"`   // private key
	Directory string   `json:"directory"` // that issued Chain
	Hosts     []string `json:"hosts"`     // that Chain was ordered for
	Key       []byte   `json:"key"`
	Chain     [][]byte `json:"chain"`
}

// load resumes with the stored state. One that cannot be used is replaced by the next order.
func (m *Manager) load(ctx context.Context) error {
	sealed, found, err := m.cfg.Store.Record(ctx, recordSpace, recordKey)
	if err != nil || !found {
		return err
	}
	plain, err := m.cfg.Sealer.Open(sealed, model.ContextID{}, recordSpace)
	if err == nil {
		err = json.Unmarshal(plain, &m.state)
	}
	if err == nil && len(m.state.Chain) > 0 {
		var c *tls.Certificate
		c, err = m.state.certificate()
		m.serve(c)
	}
	if err != nil {
		m.log.Warn("the stored certificate cannot be used", "error", err)
	}
	return nil
}

func (m *Manager) save(ctx context.Context) error {
	plain, _ := json.Marshal(m.state) // plain fields
	record := store.PutRecord{Space: recordSpace, Key: recordKey, Value: m.cfg.Sealer.Seal(plain, model.ContextID{}, recordSpace)}
	_, err := m.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{record}})
	return err
}

func (m *Manager) serve(c *tls.Certificate) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.certificate = c
}

func (s *state) certificate() (*tls.Certificate, error) {
	if len(s.Chain) == 0 {
		return nil, errors.New("the certificate chain is empty")
	}
	key, errKey := x509.ParseECPrivateKey(s.Key)
	leaf, errLeaf := x509.ParseCertificate(s.Chain[0])
	if err := errors.Join(errKey, errLeaf); err != nil {
		return nil, err
	}
	if !key.PublicKey.Equal(leaf.PublicKey) {
		return nil, errors.New("the certificate is for another key")
	}
	return &tls.Certificate{Certificate: s.Chain, PrivateKey: key, Leaf: leaf}, nil
}
