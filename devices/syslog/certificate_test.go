package syslog

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"testing"
	"time"
)

func TestOnlyTrustedCertificatesCountAsExpired(t *testing.T) {
	trusted := x509.NewCertPool()
	failure := func(left time.Duration, isTrusted bool) error {
		pair, err := tls.X509KeyPair(bytesOf(clientCertificateUntil(t, time.Now().Add(left))))
		if err != nil {
			t.Fatal(err)
		}
		if isTrusted {
			trusted.AddCert(pair.Leaf)
		}
		return &tls.CertificateVerificationError{UnverifiedCertificates: []*x509.Certificate{pair.Leaf}}
	}
	for i, err := range []error{failure(-time.Minute, true), failure(-time.Minute, false), failure(time.Hour, true), io.EOF, nil} {
		if got := hasExpired(err, trusted); got != (i == 0) {
			t.Errorf("case %d: %v", i, got)
		}
	}
}
