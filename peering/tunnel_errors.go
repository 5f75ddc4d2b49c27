package peering

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"banyan/model"
	"banyan/pki"
)

// maxQuoted limits the length of a web server's text that is quoted in an error.
const maxQuoted = 200

// webAnswer is the error of a tunnel that got an HTTP response, which is the most informative failure.
type webAnswer struct{ error }

// Unwrap returns the explanation.
func (w webAnswer) Unwrap() error { return w.error }

// webServer holds what an attempt has learned about the server that terminates the outer TLS.
type webServer struct {
	address string
	path    string // the requested URL path
	// announced means that the peer chose the address. The peer may read this link's status, so
	// errors quote nothing from the response: otherwise it could read this network's web servers.
	announced bool

	chain              []*x509.Certificate
	asksForCertificate bool
}

func webRefusal(detail, remedy string) error {
	err := pki.Refuse(pki.WrongProtocol, detail)
	err.Remedy = remedy
	return webAnswer{err}
}

func webOutage(detail, remedy string) error {
	return webAnswer{&model.Error{Kind: model.KindUnavailable, Detail: detail, Remedy: remedy}}
}

// refused explains the response to an upgrade that did not succeed.
func (s *webServer) refused(answer *http.Response) error {
	if s.announced {
		answer = &http.Response{StatusCode: answer.StatusCode, Header: http.Header{tunnelHeader: answer.Header[tunnelHeader]}}
	}
	who := s.describe(answer)
	status := fmt.Sprintf("HTTP %d", answer.StatusCode) + plainText(answer)
	squid, _, _ := strings.Cut(answer.Header.Get("X-Squid-Error"), " ")

	switch code, marker := answer.StatusCode, answer.Header.Get(tunnelHeader); {
	case marker == tunnelOff:
		return webRefusal("the node at this address does not accept links on its HTTPS port",
			"run `banyan set /links:accept_on_api true` there, or dial its port for links, 7443 by default")

	case marker == tunnelNoUpgrade:
		return webRefusal("a reverse proxy, or a firewall that inspects TLS, does not pass WebSocket upgrades on to the node"+who,
			"let it use HTTP/1.1 and pass the headers Upgrade and Connection for the path "+s.path+", or exempt this address from inspection")

	case code >= http.StatusInternalServerError && squid != "":
		return webOutage("a proxy that inspects TLS cannot connect to this address, or does not trust its certificate: "+
			status+", "+pki.Printable(squid, maxQuoted)+who,
			"ask that proxy's administrator to check its log, and to trust the CA of this address or exempt it from inspection")

	case code >= http.StatusInternalServerError:
		return webOutage("the web server at this address cannot reach a node that is serving: "+status+who,
			"check that the other node is running, and where its reverse proxy sends requests")

	case code == http.StatusTooManyRequests:
		return webOutage("too many connections come from this network address at once: "+status+who,
			"this ends by itself; if the other node is behind a reverse proxy, list that in its api.trusted_proxies")

	case code == http.StatusMisdirectedRequest:
		return webRefusal("what is behind this address does not know its host name: "+status+who,
			"add the name to /system:api_hosts of the other node, or have its reverse proxy leave the Host header at its default")

	case code == http.StatusBadRequest && s.asksForCertificate:
		return s.wantsCertificate(status + who)

	case code/100 == 3, code == http.StatusUnauthorized:
		return webRefusal("the web server at this address redirects, or asks to sign in: "+status+redirection(answer)+who,
			"if the other node has moved, use its new address; otherwise exempt the path "+s.path+
				" from the sign-in or the redirect, since a link authenticates by its own certificate")

	case code == http.StatusForbidden:
		return webRefusal("a firewall that inspects TLS, or a reverse proxy, forbids the link's WebSocket: "+status+who,
			"allow WebSockets to the path "+s.path+" of this address and add no Origin header to them, or exempt it from inspection")
	}
	return webRefusal("a web server answers at this address, but no node accepts links behind it: "+status+who,
		"check the address, and that its reverse proxy passes on the path "+s.path)
}

func (s *webServer) wantsCertificate(facts string) error {
	return webRefusal("the web server at this address demands a client certificate: "+facts,
		"let it accept requests for the path "+s.path+" without one, since a link authenticates by its own certificate")
}

// redirection names the target of a redirect, without a query that may hold a secret.
func redirection(answer *http.Response) string {
	target, _, _ := strings.Cut(answer.Header.Get("Location"), "?")
	if target == "" {
		return ""
	}
	return ", to " + pki.Printable(target, maxQuoted)
}

// describe identifies the server that terminated the outer TLS, by its certificate and headers.
func (s *webServer) describe(answer *http.Response) string {
	var facts []string
	if len(s.chain) > 0 {
		facts = append(facts, "its certificate is signed by "+pki.Printable(s.chain[0].Issuer.String(), maxQuoted))
	}
	if name := answer.Header.Get("Server"); name != "" {
		facts = append(facts, "it calls itself "+pki.Printable(name, maxQuoted))
	}
	if len(facts) == 0 {
		return ""
	}
	return "; " + strings.Join(facts, ", and ")
}

// plainText returns the beginning of a response in plain text, such as a cluster's reason for having
// no leader.
func plainText(answer *http.Response) string {
	if answer.Body == nil || !strings.HasPrefix(answer.Header.Get("Content-Type"), "text/plain") {
		return ""
	}
	text, _ := io.ReadAll(answer.Body) // the library has read at most 1 KiB of it into memory
	return ", " + pki.Printable(strings.TrimSpace(string(text)), maxReason)
}

// broken explains a failure before any response.
func (s *webServer) broken(err error) error {
	if request := (*url.Error)(nil); errors.As(err, &request) {
		err = request.Err // its URL is not one that the user knows
	}
	switch {
	case errors.As(err, &tls.RecordHeaderError{}):
		return pki.RefusedBy(pki.Plaintext, "what answers at this address is plaintext, not TLS")
	case s.asksForCertificate && strings.Contains(err.Error(), "certificate required"): // the alert has no exported type
		return s.wantsCertificate("it refuses the connection")
	case s.asksForCertificate && isReset(err): // it has closed before its alert was read
		return s.wantsCertificate("it closes the connection after asking for one")
	case errors.Is(err, io.EOF):
		return model.Errorf(model.KindUnavailable, "the connection was closed without an answer")
	case s.announced: // the error of a malformed response quotes it
		return model.Errorf(model.KindUnavailable, "opening a WebSocket failed")
	}
	return model.Errorf(model.KindUnavailable, "opening a WebSocket failed: %w", err)
}

func isReset(err error) bool {
	return errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrClosedPipe)
}

func tunnelTimedOut(ctx context.Context, limit time.Duration) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return model.Errorf(model.KindCanceled, "cancelled: %w", ctx.Err())
	}
	return model.Errorf(model.KindTimeout, "the WebSocket was not open after %s", limit)
}
