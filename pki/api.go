package pki

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Certifier supplies the API's certificate: a Leaf of class api, or the administrator's own Files.
// Run keeps it up to date until ctx ends.
type Certifier interface {
	GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Run(ctx context.Context) error
}

var (
	_ Certifier = (*Leaf)(nil)
	_ Certifier = (*Files)(nil)
)

// APIProtocols are the ALPN protocols of the API listener.
var APIProtocols = []string{"h2", "http/1.1"}

// APIConfig returns the TLS configuration of the API listener: HTTP/2 and HTTP/1.1, without session
// tickets or client certificates, so link and member certificates give no access. It allows TLS 1.2
// for browsers behind old middleboxes.
func APIConfig(from Certifier) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true, ClientAuth: tls.NoClientCert,
		NextProtos: APIProtocols, GetCertificate: from.GetCertificate,
	}
}

// Files is a certificate and key in two PEM files that the administrator, or a tool such as
// certbot, renews in place. Run picks up changes.
type Files struct {
	certificate, key string
	clock            func() time.Time
	logger           hclog.Logger

	mu      sync.Mutex
	current *tls.Certificate
	raw     []byte // the key and certificate last loaded
}

// LoadFiles reads the administrator's certificate and key. It refuses a world-readable key. A
// group-readable key is allowed, because Debian stores keys that way. A certificate that is not valid
// now is only logged, because the clock may be wrong. clock and logger default as in LeafConfig.
func LoadFiles(certificate, key string, clock func() time.Time, logger hclog.Logger) (*Files, error) {
	if clock == nil {
		clock = time.Now
	}
	if logger == nil {
		logger = hclog.NewNullLogger()
	}
	f := &Files{certificate: certificate, key: key, clock: clock, logger: logger}
	if _, err := f.load(); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *Files) load() (changed bool, err error) {
	certificate, errCertificate := readFile(f.certificate, 0)
	key, errKey := readFile(f.key, 0o027)
	if err := errors.Join(errCertificate, errKey); err != nil {
		return false, err
	}
	raw := bytes.Join([][]byte{key, certificate}, []byte("\n"))
	f.mu.Lock()
	defer f.mu.Unlock()
	if bytes.Equal(raw, f.raw) {
		return false, nil
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return false, &model.Error{Kind: model.KindInvalid, Op: "read",
			Detail: f.certificate + " and " + f.key + " cannot be used", Err: err, Remedy: "give a PEM certificate followed by its chain, and the matching key"}
	}
	if now := f.clock(); !validAt(pair.Leaf, now) {
		err := &model.Error{Kind: model.KindInvalid, Op: "read", Detail: f.certificate + " is " + validity(pair.Leaf, now),
			Remedy: "renew the certificate, or set the clock"}
		if f.current != nil {
			return false, err
		}
		f.logger.Error("the API's certificate is not valid now, and clients may refuse it", "error", err)
	}
	f.current, f.raw = &pair, raw
	return true, nil
}

// Leaf returns the certificate in use.
func (f *Files) Leaf() *x509.Certificate {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current.Leaf
}

// GetCertificate returns the certificate in use, for a tls.Config.
func (f *Files) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current, nil
}

// Run reloads the files every minute until ctx ends, then returns nil. If they are unusable, it
// logs why and keeps the old certificate. That can happen briefly during a renewal, when only one
// of the files has been written.
func (f *Files) Run(ctx context.Context) error {
	ticker := time.NewTicker(renewalCheck)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		switch changed, err := f.load(); {
		case err != nil:
			f.logger.Error("the API's certificate could not be reloaded", "valid_until", f.Leaf().NotAfter, "error", err)
		case changed:
			f.logger.Info("the API's certificate was reloaded", "valid_until", f.Leaf().NotAfter)
		}
	}
}
