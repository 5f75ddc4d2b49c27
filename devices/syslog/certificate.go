package syslog

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"
)

// hasExpired reports whether a handshake failed for a client certificate that was valid until it expired.
// Verification checks the time before the issuer, so its error alone would also fit any client's own.
func hasExpired(handshake error, authorities *x509.CertPool) bool {
	var failed *tls.CertificateVerificationError
	if !errors.As(handshake, &failed) || len(failed.UnverifiedCertificates) == 0 {
		return false
	}

	leaf, intermediates := failed.UnverifiedCertificates[0], x509.NewCertPool()
	for _, c := range failed.UnverifiedCertificates[1:] {
		intermediates.AddCert(c)
	}
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots: authorities, Intermediates: intermediates, CurrentTime: leaf.NotAfter, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err == nil && leaf.NotAfter.Before(time.Now())
}
