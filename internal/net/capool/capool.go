// Package capool reads the CA certificates that a user has given in a setting. It does not verify
// anything against them, and has no part in the identity of nodes: package pki does that.
package capool

import (
	"crypto/x509"

	"banyan/internal/invalid"
)

// Parse returns the certificates in the PEM text of a setting, or nil if the text is empty.
func Parse(setting, text string) (*x509.CertPool, error) {
	if text == "" {
		return nil, nil
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(text)) {
		return nil, invalid.Setting(setting, "give the content of the file, which begins with -----BEGIN CERTIFICATE-----",
			"it contains no certificate; expected PEM text, not a file name")
	}
	return pool, nil
}
