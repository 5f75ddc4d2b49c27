package peering

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"banyan/model"
	"banyan/pki"
)

// maxQuoted limits each text of a web server that an error repeats.
const maxQuoted = 200

// webAnswer is the error of a tunnel that got an HTTP response, which says more than any other failure.
type webAnswer struct{ error }

// Unwrap returns the explanation.
func (w webAnswer) Unwrap() error { return w.error }

// tunnelRefused explains the response to an upgrade that did not succeed.
func tunnelRefused(answer *http.Response, chain []*x509.Certificate) error {
	status, who := fmt.Sprintf("HTTP %d", answer.StatusCode), describeServer(answer, chain)
	refusal := func(detail, remedy string) error {
		err := pki.Refuse(pki.WrongProtocol, detail)
		err.Remedy = remedy
		return webAnswer{err}
	}

	switch code, said := answer.StatusCode, answer.Header.Get(tunnelHeader); {
	case said == tunnelOff:
		return refusal("the node at this address does not accept links on its HTTPS port",
			"run `banyan set /links:accept_on_api true` there, or dial its port for links, 7443 by default")

	case said == tunnelNoUpgrade:
		return refusal("a reverse proxy, or a firewall that inspects TLS, does not pass WebSocket upgrades on to the node"+who,
			"let it pass the headers Upgrade and Connection for the path "+TunnelPath+", or exempt this address from inspection")

	case code >= http.StatusInternalServerError:
		return webAnswer{&model.Error{
			Kind: model.KindUnavailable, Detail: "the web server at this address cannot reach a node that is serving: " + status + plainText(answer) + who,
			Remedy: "check that the other node is running, and where its reverse proxy sends requests",
		}}

	case code == http.StatusTooManyRequests:
		return webAnswer{&model.Error{
			Kind: model.KindUnavailable, Detail: "too many connections come from this network address at once: " + status + who,
			Remedy: "this ends by itself; if the other node is behind a reverse proxy, list that in its api.trusted_proxies",
		}}

	case code/100 == 3, code == http.StatusUnauthorized:
		return refusal("the web server at this address redirects, or asks to sign in: "+status+who,
			"exempt the path "+TunnelPath+" from its sign-in, since a link authenticates by its own certificate")

	case code == http.StatusForbidden:
		return refusal("a firewall that inspects TLS, or a reverse proxy, forbids the link's WebSocket: "+status+who,
			"allow WebSockets to the path "+TunnelPath+" of this address, or exempt it from inspection")
	}
	return refusal("a web server answers at this address, but no node accepts links behind it: "+status+who,
		"check the address, and that its reverse proxy passes on the path "+TunnelPath+"; a node of release 0.4.0 or earlier needs its port for links, 7443 by default")
}

// describeServer names who has ended the outer TLS, as far as it shows.
func describeServer(answer *http.Response, chain []*x509.Certificate) string {
	var facts []string
	if len(chain) > 0 {
		facts = append(facts, "its certificate is signed by "+pki.Printable(chain[0].Issuer.String(), maxQuoted))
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

// tunnelBroken explains a failure before any response.
func tunnelBroken(err error) error {
	if record := (tls.RecordHeaderError{}); errors.As(err, &record) {
		return pki.RefusedBy(pki.Plaintext, "what answers at this address is plaintext, not TLS")
	}
	return model.Errorf(model.KindUnavailable, "opening a WebSocket failed: %w", err)
}

func tunnelTimedOut(ctx context.Context, limit time.Duration) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return model.Errorf(model.KindCanceled, "cancelled: %w", ctx.Err())
	}
	return model.Errorf(model.KindTimeout, "the WebSocket was not open after %s", limit)
}
