package http

import (
	"crypto/tls"
	"crypto/x509"
	"net/http/httptrace"
	"sync"
	"time"

	"banyan/devices"
)

// phases holds the duration of each phase of an exchange, summed over redirects, and the current
// phase. It needs a lock because the dialling goroutine can briefly outlive the poll.
type phases struct {
	mu        sync.Mutex // guards the rest
	dns       time.Duration
	connect   time.Duration
	tls       time.Duration
	firstByte time.Duration
	body      time.Duration

	phase       string // the current phase, for error messages
	dnsBegan    time.Time
	dialling    map[string]time.Time // start time of each connection attempt, by address
	tlsBegan    time.Time
	requestSent time.Time
	firstByteAt time.Time
	server      string

	certificate   devices.Certificate // certificate of the last server that presented one
	firstToExpire *x509.Certificate   // among the chains of all servers
}

// setCertificate records the certificate of the current server.
func (p *phases) setCertificate(c devices.Certificate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.certificate = c
	if first := c.FirstToExpire; first != nil && (p.firstToExpire == nil || first.NotAfter.Before(p.firstToExpire.NotAfter)) {
		p.firstToExpire = first
	}
}

// lastCertificate returns the certificate that was recorded last.
func (p *phases) lastCertificate() devices.Certificate {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.certificate
}

// trace returns hooks that time the phases of one request to host.
func (p *phases) trace(host string) *httptrace.ClientTrace {
	p.mu.Lock()
	p.phase = "connecting to " + host
	p.dialling = map[string]time.Time{}
	p.firstByteAt = time.Time{}
	p.mu.Unlock()
	note := func(what func(now time.Time)) {
		now := time.Now()
		p.mu.Lock()
		defer p.mu.Unlock()
		what(now)
	}
	return &httptrace.ClientTrace{
		DNSStart: func(httptrace.DNSStartInfo) { note(func(now time.Time) { p.dnsBegan = now }) },
		DNSDone:  func(httptrace.DNSDoneInfo) { note(func(now time.Time) { p.dns += now.Sub(p.dnsBegan) }) },
		ConnectStart: func(_, address string) {
			note(func(now time.Time) { p.dialling[address], p.server = now, address })
		},
		ConnectDone: func(_, address string, err error) {
			note(func(now time.Time) {
				if err == nil {
					p.connect = p.connect + now.Sub(p.dialling[address])
					p.server = address
				}
			})
		},
		TLSHandshakeStart: func() { note(func(now time.Time) { p.tlsBegan, p.phase = now, "TLS with "+host }) },
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			note(func(now time.Time) {
				if err == nil {
					p.tls += now.Sub(p.tlsBegan)
				}
			})
		},
		GotConn: func(info httptrace.GotConnInfo) {
			note(func(now time.Time) {
				p.requestSent, p.phase = now, "waiting for the answer of "+host
				if a := info.Conn.RemoteAddr(); a != nil {
					p.server = a.String()
				}
			})
		},
		WroteRequest: func(httptrace.WroteRequestInfo) { note(func(now time.Time) { p.requestSent = now }) },
		GotFirstResponseByte: func() {
			note(func(now time.Time) {
				p.firstByte += max(0, now.Sub(p.requestSent))
				p.firstByteAt, p.phase = now, "reading the answer of "+host
			})
		},
	}
}

// bodyRead records the time spent reading the body.
func (p *phases) bodyRead() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.firstByteAt.IsZero() {
		p.body += time.Since(p.firstByteAt)
	}
}

// current returns the name of the current phase.
func (p *phases) current() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.phase
}
