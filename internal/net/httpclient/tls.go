package httpclient

import (
	"crypto/tls"

	"banyan/internal/invalid"
	"banyan/internal/net/capool"
)

// TLS is the TLS settings of a client, of HTTP or another protocol. All are optional.
type TLS struct {
	CA               string // PEM certificates that replace the system's
	Certificate, Key string // the client's own, in PEM
	ServerName       string // expected in the server's certificate, instead of the host
}

// Config validates the settings. Its errors name the setting ca or certificate; invalid.In gives
// them another name.
func (t TLS) Config() (*tls.Config, error) {
	roots, err := capool.Parse("ca", t.CA)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.ServerName, RootCAs: roots}
	if t.Certificate != "" || t.Key != "" {
		pair, err := tls.X509KeyPair([]byte(t.Certificate), []byte(t.Key))
		if err != nil { // its text may quote the key
			return nil, invalid.Setting("certificate", "give the content of both files in one request", "certificate and key are not a matching pair in PEM")
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
