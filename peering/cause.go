package peering

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/pki"
)

// notConnected is the error of an attempt that could not connect, although an earlier one could.
type notConnected struct{ error }

// Unwrap returns the dialler's error.
func (n notConnected) Unwrap() error { return n.error }

// cause explains why every connection method failed at an endpoint. Joining, a link's state and its
// diagnosis all report this error. Each method fails with a different error, and most of those are
// misleading, so the cases are ordered from the most informative to the least.
func (e *endpoint) cause() error {
	if len(e.failed) == 0 {
		return model.Errorf(model.KindTimeout, "there was no time left for a TLS handshake")
	}

	if f := e.find(func(f *failure) bool { return !f.node.IsZero() && !isTimeout(f) }); f != nil {
		return f.err // a node answered, and one of the two nodes gave a reason
	}
	if f := e.find(func(f *failure) bool { return errors.As(f.err, &webAnswer{}) }); f != nil {
		return f.err
	}
	if e.find(answeredWith(connlimit.UnexpectedProxyHeader)) != nil {
		return plaintextRefusal("a load balancer sends the PROXY protocol to the other node, which does not expect it",
			"add the balancer's address to listeners.proxy_protocol in the other node's configuration file, or turn that off on the balancer")
	}
	if e.find(answeredWith(connlimit.MissingProxyHeader)) != nil {
		return plaintextRefusal("the other node expects the PROXY protocol on this connection, and got none",
			"turn it on at the load balancer, or remove the sender from listeners.proxy_protocol in the other node's configuration file")
	}
	if f := e.find(isRefusal); f != nil {
		return e.notANodeError(f.err)
	}

	last := &e.failed[len(e.failed)-1]
	switch {
	case errors.As(last.err, &notConnected{}), model.KindOf(last.err) == model.KindCanceled:
		return last.err
	case e.find(func(f *failure) bool { return !f.node.IsZero() }) != nil:
		return e.failed[0].err // the node is there, but slow
	case e.find(isTimeout) != nil:
		return e.silentError()
	case model.KindOf(e.failed[0].err) == model.KindUnavailable:
		return e.closedError()
	}
	return e.failed[0].err
}

// find returns the last failure that matches, or nil.
func (e *endpoint) find(matches func(*failure) bool) *failure {
	for i := range slices.Backward(e.failed) {
		if matches(&e.failed[i]) {
			return &e.failed[i]
		}
	}
	return nil
}

func isTimeout(f *failure) bool { return model.KindOf(f.err) == model.KindTimeout }

// isRefusal matches a direct attempt that was answered by something other than a node.
func isRefusal(f *failure) bool {
	_, refused := pki.RefusalOf(f.err)
	return refused && !f.way.tunnel
}

// answeredWith matches a plaintext answer, of which pki quotes the first 12 bytes.
func answeredWith(text string) func(*failure) bool {
	return func(f *failure) bool { return strings.Contains(f.err.Error(), strconv.Quote(text[:12])) }
}

func plaintextRefusal(detail, remedy string) error {
	err := pki.Refuse(pki.Plaintext, detail)
	err.Remedy = remedy
	return err
}

// notANodeError explains that something other than a node answered a direct attempt. If that server
// terminates TLS, the result of the WebSocket attempt is the useful part.
func (e *endpoint) notANodeError(refusal error) error {
	reason, _ := pki.RefusalOf(refusal)
	tunnel := e.find(func(f *failure) bool { return f.way.tunnel })
	var plaintext *model.Error
	if reason == pki.Plaintext && errors.As(refusal, &plaintext) {
		return plaintextRefusal(plaintext.Detail, "set the address of the listener for links of the other node (port 7443 by default), or its HTTPS address")
	}
	if tunnel == nil {
		return refusal
	}

	what := "something other than a node ends TLS at this address, such as a reverse proxy or a firewall that inspects TLS"
	err := pki.Refuse(reason, what+", and no link gets through it as a WebSocket: "+tunnel.err.Error())
	err.Remedy = "check the address; let a proxy pass WebSockets to the path " + tunnel.way.path + TunnelPath + ", or exempt this address from inspection"
	return err
}

// silentError explains a TLS handshake that timed out.
func (e *endpoint) silentError() error {
	detail := "the connection is accepted, but the TLS handshake gets no answer"
	if e.find(func(f *failure) bool { return f.way.small && isTimeout(f) }) != nil {
		detail += ", not even in small packets"
	}
	return &model.Error{
		Kind: model.KindTimeout, Detail: detail,
		Remedy: "if the other node is only busy, this ends by itself; otherwise check what listens there, and whether a firewall drops TLS to it or packets of 1,280 bytes",
	}
}

// closedError explains a connection that was closed during the TLS handshake.
func (e *endpoint) closedError() error {
	remedy := "check that the other node is running behind it, and that a load balancer or firewall which routes by name has a rule for " + hostName(e.Address)
	if hostName(e.Address) == "" {
		remedy = "check that the other node is running behind it; if a load balancer routes by name, dial that name and not an IP address"
	}
	return &model.Error{
		Kind: model.KindUnavailable, Detail: "what listens at this address closes the connection without answering the TLS handshake",
		Remedy: remedy, Err: textless{e.failed[0].err},
	}
}

// failedAt is the error of a handshake at one address.
type failedAt struct {
	error
	address string
}

// Unwrap returns the handshake's error.
func (f failedAt) Unwrap() error { return f.error }

// otherServer lists the refusals that any server at an address can cause, such as the one that has
// taken over the peer's former address.
var otherServer = []pki.Refusal{pki.NoCertificate, pki.UnknownNode, pki.WrongFingerprint, pki.WrongClass, pki.WrongProtocol, pki.Plaintext}

// bestError returns the peer's own refusal if there is one, and otherwise all the errors combined.
func bestError(problems []error) error {
	var texts []string
	for _, err := range problems {
		text := err.Error()
		if at := (failedAt{}); errors.As(err, &at) {
			err, text = at.error, at.address+": "+text
		}
		reason, refused := pki.RefusalOf(err)
		if len(problems) == 1 || refused && !slices.Contains(otherServer, reason) {
			return err
		}
		if !slices.Contains(texts, text) { // the IP addresses of one name usually fail alike
			texts = append(texts, text)
		}
	}
	if at := (failedAt{}); len(texts) == 1 && errors.As(problems[0], &at) {
		return at.error
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: strings.Join(texts, "; "), Err: textless{errors.Join(problems...)}}
}

// textless wraps an error whose text is already shown elsewhere.
type textless struct{ error }

func (textless) Error() string   { return "" }
func (q textless) Unwrap() error { return q.error }
