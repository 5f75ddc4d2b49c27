package syslog

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"
)

// hasExpired reports whether a handshake failed only because the client's certificate, from a trusted
// CA, has expired. It verifies the chain again, because crypto/x509 checks the time before the issuer,
// and so gives the same error for an expired self-signed certificate.
func hasExpired(handshake error, authorities *x509.CertPool) bool {
	var failed *tls.CertificateVerificationError
	if !errors.As(handshake, &failed) || len(failed.UnverifiedCertificates) == 0 {
		return false
	}

	leaf := failed.UnverifiedCertificates[0]
	intermediates := x509.NewCertPool()
	for _, c := range failed.UnverifiedCertificates[1:] {
		intermediates.AddCert(c)
	}
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots: authorities, Intermediates: intermediates, CurrentTime: leaf.NotAfter, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil && leaf.NotAfter.Before(time.Now())
}
