// Package connection validates the addresses, TLS settings and credentials that sinks and event
// sources share, and makes Kafka and NATS clients from them. It neither produces nor consumes.
package connection

import (
	"crypto/tls"
	"net"
	"strconv"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/httpclient"
)

// dialTimeout limits connecting to one server, including the handshake.
const dialTimeout = 10 * time.Second

// Server is how to reach and sign in to a server or a cluster.
type Server struct {
	Addresses          []string // HOST:PORT
	TLS                bool
	CA                 string // PEM; empty for the system's
	Certificate, Key   string // PEM; a client certificate
	Username, Password string
}

// Validate returns the TLS configuration, or nil for plain text. example is an address for hints.
func (s *Server) Validate(example string) (*tls.Config, error) {
	if len(s.Addresses) == 0 {
		return nil, invalid.Setting("address", "write it like "+example, "it is required")
	}
	for _, address := range s.Addresses {
		if !isHostPort(address) {
			// The address is not quoted: it may be a URL with a password.
			return nil, invalid.Setting("address", "write it like "+example, "expected HOST:PORT, or several separated by commas")
		}
	}
	if !s.TLS {
		if s.CA != "" || s.Certificate != "" {
			return nil, invalid.Setting("tls", "switch it on, or remove them", "it is off, but ca or certificate is set")
		}
		return nil, nil
	}
	return httpclient.TLS{CA: s.CA, Certificate: s.Certificate, Key: s.Key}.Config()
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || strings.ContainsAny(host, "/@?#'\\ \t\r\n") {
		return false
	}
	number, err := strconv.ParseUint(port, 10, 16)
	return err == nil && number > 0
}
