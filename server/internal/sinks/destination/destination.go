// Package destination writes records to Kafka, NATS JetStream, PostgreSQL and Parquet files. It has
// no queue and does not retry: its caller reads from a log, and knows where it was.
package destination

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// timeout bounds connecting, and the delivery of one batch.
const timeout = 30 * time.Second

// Destination is a validated configuration.
type Destination interface {
	// Open connects and prepares for records of a layout.
	Open(ctx context.Context, layout *Layout) (Writer, error)
}

// Writer takes records in order. It is for one goroutine at a time. After an error only Flush and
// Close may be called.
type Writer interface {
	// Write sends records, except for those that exceed the destination's size limit and can never
	// be delivered: it returns their IDs. After an error any of the records may have arrived.
	Write(ctx context.Context, records []Record) (oversized []string, err error)
	// Flush returns nil if the records of all successful writes are stored by the destination.
	Flush() error
	Close()
}

// confirming is embedded by writers whose Write waits for the server's confirmation.
type confirming struct{}

func (confirming) Flush() error { return nil }

// Server is how to reach and sign in to a network destination.
type Server struct {
	Addresses          []string // HOST:PORT
	TLS                bool
	CA                 string // PEM; empty for the system's
	Certificate, Key   string // PEM; a client certificate
	Username, Password string
}

// validate returns the TLS configuration, or nil for plain text.
func (s *Server) validate(example string) (*tls.Config, error) {
	if len(s.Addresses) == 0 {
		return nil, invalid("address", "it is required", "write it like "+example)
	}
	for _, address := range s.Addresses {
		host, port, err := net.SplitHostPort(address)
		if number, _ := strconv.ParseUint(port, 10, 32); err != nil || host == "" || number < 1 || number > 65535 || strings.ContainsAny(host, "/@?#'\\ \t\r\n") {
			// The address is not quoted: it may be a URL with a password.
			return nil, invalid("address", "expected HOST:PORT, or several separated by commas", "write it like "+example)
		}
	}
	if !s.TLS {
		if s.CA != "" || s.Certificate != "" {
			return nil, invalid("tls", "it is off, but ca or certificate is set", "switch it on, or remove them")
		}
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CA != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(s.CA)) {
			return nil, invalid("ca", "it contains no certificate", "give the content of a PEM file")
		}
	}
	if s.Certificate != "" || s.Key != "" {
		pair, err := tls.X509KeyPair([]byte(s.Certificate), []byte(s.Key))
		if err != nil {
			return nil, invalid("certificate", "certificate and key are not a matching pair in PEM", "give the content of both files in one request")
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func invalid(setting, detail, hint string) error {
	return &model.Error{Kind: model.KindInvalid, Detail: setting + ": " + detail, Remedy: hint}
}
