package dialing

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"banyan/model"
)

const (
	// maxAnswer limits a proxy's response to CONNECT, in bytes.
	maxAnswer = 16 << 10
	// maxInterim limits its interim (1xx) responses.
	maxInterim = 4

	// whenJoining ends a hint about a link's credentials, since the link may not exist yet.
	whenJoining = ", or join with --proxy-user and --proxy-password-file"
)

// openTunnel asks the proxy on conn for a tunnel to address, and returns the tunnel. It closes conn
// on error.
func (d *Dialer) openTunnel(ctx context.Context, conn net.Conn, p *proxy, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, proxyTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	tunnel, err := d.sendConnect(ctx, conn, p, address)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		if ctx.Err() != nil || isTimeout(err) {
			err = proxySilent(p, address)
		}
		return nil, err
	}
	return tunnel, nil
}

func (d *Dialer) sendConnect(ctx context.Context, conn net.Conn, p *proxy, address string) (net.Conn, error) {
	if p.secured {
		secured := tls.Client(conn, &tls.Config{ServerName: p.host, RootCAs: d.cfg.Roots, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}})
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, tlsError(p, err)
		}
		conn = secured
	}
	request := "CONNECT " + address + " HTTP/1.1\r\nHost: " + address + "\r\n"
	if p.hasCredentials {
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(p.user+":"+p.password)) + "\r\n"
	}
	if _, err := io.WriteString(conn, request+"\r\n"); err != nil {
		return nil, closedError(p, err)
	}
	limited := &io.LimitedReader{R: conn, N: maxAnswer}
	answers := bufio.NewReaderSize(limited, 1<<10)
	for range maxInterim {
		if err := notTLS(p, answers); err != nil {
			return nil, err
		}
		answer, err := http.ReadResponse(answers, &http.Request{Method: http.MethodConnect}) //nolint:bodyclose // closing would wait for the rest of a refusal
		if err != nil {
			return nil, badAnswer(p, err, limited.N == 0)
		}
		if answer.ProtoMajor != 1 {
			return nil, badAnswer(p, errors.New(answer.Proto), false)
		}
		if answer.StatusCode >= 200 || answer.StatusCode == http.StatusSwitchingProtocols {
			return conn, responseError(p, address, answer, answers.Buffered())
		}
	}
	return nil, proxyError(p, "sends only interim responses", "")
}

// notTLS detects a proxy that expects TLS, which answers plain text with a TLS alert.
func notTLS(p *proxy, answers *bufio.Reader) error {
	first, err := answers.Peek(1)
	if err != nil {
		return closedError(p, err)
	}
	if first[0] == 0x15 && !p.secured {
		return proxyError(p, "expects TLS", "write https:// before its address")
	}
	return nil
}

// responseError converts the proxy's response to an error, or nil if the tunnel is open. early is the
// number of bytes received after the response.
func responseError(p *proxy, address string, answer *http.Response, early int) error {
	status := fmt.Sprintf("%d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	switch {
	case answer.StatusCode/100 == 2 && early > 0:
		return proxyError(p, "sent unexpected data after opening the tunnel", "")
	case answer.StatusCode/100 == 2:
		return nil
	case answer.StatusCode == http.StatusProxyAuthRequired:
		return unauthorised(p, answer)
	case answer.StatusCode == http.StatusUnauthorized && p.hasCredentials: // as from tinyproxy
		return proxyError(p, "rejected this link's user name and password (401)", "set proxy_user and proxy_password again"+whenJoining)
	case answer.StatusCode == http.StatusUnauthorized:
		return proxyError(p, "requires a user name and password (401)", "set proxy_user and proxy_password"+whenJoining)
	case answer.StatusCode == http.StatusForbidden:
		return proxyError(p, "does not allow connections to "+address+" ("+status+")", "allow the address and port on the proxy, or use another proxy")
	case answer.StatusCode == http.StatusMethodNotAllowed, answer.StatusCode == http.StatusNotImplemented, answer.StatusCode == http.StatusBadRequest, answer.StatusCode == http.StatusNotFound:
		return proxyError(p, "does not support CONNECT ("+status+")", "check that it is an HTTP proxy that allows CONNECT")
	case answer.StatusCode/100 == 5:
		return proxyError(p, "cannot reach "+address+" ("+status+")", "check that the other node is running, and that the proxy can resolve its name")
	}
	return proxyError(p, "refuses a connection to "+address+" ("+status+")", "")
}

func unauthorised(p *proxy, answer *http.Response) error {
	basic := false
	for _, offered := range answer.Header.Values("Proxy-Authenticate") {
		scheme, _, _ := strings.Cut(strings.TrimSpace(offered), " ")
		basic = basic || strings.EqualFold(scheme, "Basic")
	}
	switch {
	case !basic:
		return proxyError(p, "requires an authentication method other than Basic (407)", "configure the proxy to accept Basic authentication from this node, or none")
	case p.hasCredentials:
		return proxyError(p, "rejected this link's user name and password (407)", "set proxy_user and proxy_password again"+whenJoining)
	}
	return proxyError(p, "requires a user name and password (407)", "set proxy_user and proxy_password"+whenJoining)
}

func badAnswer(p *proxy, err error, tooLong bool) error {
	if tooLong {
		return proxyError(p, fmt.Sprintf("answers with more than %d bytes", maxAnswer), "")
	}
	if isTimeout(err) {
		return err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return closedError(p, err)
	}
	return proxyError(p, "does not respond like an HTTP proxy", "check its address")
}

func closedError(p *proxy, err error) error {
	if isTimeout(err) {
		return err
	}
	return proxyError(p, "closed the connection ("+reason(err)+")", "check its address and its log")
}

func tlsError(p *proxy, err error) error {
	var record tls.RecordHeaderError
	switch {
	case isTimeout(err):
		return err
	case errors.As(err, &record):
		return proxyError(p, "does not speak TLS", "write http:// before its address")
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return proxyError(p, "closed the connection during the TLS handshake", "write http:// before its address if it does not speak TLS")
	}
	return proxyError(p, "cannot be trusted: "+err.Error(), "have its certificate signed by an authority that this machine trusts")
}

var errProxySilent = errors.New("does not answer")

func proxySilent(p *proxy, address string) error {
	err := proxyError(p, errProxySilent.Error(), "check that it works and can reach "+address)
	err.Err = textless{errProxySilent}
	return err
}

func proxyError(p *proxy, what, remedy string) *model.Error {
	return &model.Error{Kind: model.KindUnavailable, Detail: "the proxy " + p.String() + " " + what, Remedy: remedy}
}
