// Package httpclient sets up outgoing HTTP: TLS, proxies, the allow-list and Retry-After. It does
// not build requests or retry them.
package httpclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/egress"
)

// Config describes a client. The zero Config trusts the system's CAs, uses the proxy of the
// environment, obeys the allow-list in each request's context and follows no redirects.
//
// The allow-list is checked when a connection opens, so requests under different lists must not
// share a client that keeps connections.
type Config struct {
	// TLS is usually the result of TLS.Config. Nil means the system's CAs and TLS 1.2 or later.
	TLS *tls.Config
	// Proxy is Direct or a result of ParseProxy. Nil means HTTPS_PROXY, HTTP_PROXY and NO_PROXY,
	// which requests under an allow-list ignore.
	Proxy Proxy
	// Timeout limits a whole request, body included. With 0, only its context does.
	Timeout time.Duration
	// KeepAlive is how long an idle connection stays open. With 0, each request has its own, which
	// suits rare requests: a firewall may have dropped an idle connection silently.
	KeepAlive time.Duration
	// HTTP2 offers HTTP/2 to TLS servers.
	HTTP2 bool
	// Redirect is http.Client.CheckRedirect. With nil the redirect itself is returned, because
	// following it would send data and credentials to an address that no administrator set.
	Redirect func(next *http.Request, previous []*http.Request) error
	// Dial replaces egress.Dial, and with it the check of the allow-list.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// maxHeaderBytes limits the headers of a response.
const maxHeaderBytes = 64 << 10

// New returns a client. It opens no connection.
func New(cfg Config) *http.Client {
	if cfg.Redirect == nil {
		cfg.Redirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return &http.Client{Transport: Transport(cfg), Timeout: cfg.Timeout, CheckRedirect: cfg.Redirect}
}

// Transport returns the transport of New, for callers that wrap or adjust it.
func Transport(cfg Config) *http.Transport {
	if cfg.Proxy == nil {
		cfg.Proxy = egress.ProxyFromEnvironment
	}
	if cfg.Dial == nil {
		cfg.Dial = egress.Dial
	}
	return &http.Transport{
		Proxy: cfg.Proxy, DialContext: cfg.Dial, ForceAttemptHTTP2: cfg.HTTP2,
		// The transport adds protocols to its TLS configuration, which callers may share.
		TLSClientConfig:   cmp.Or(cfg.TLS.Clone(), &tls.Config{MinVersion: tls.VersionTLS12}),
		DisableKeepAlives: cfg.KeepAlive <= 0, IdleConnTimeout: cfg.KeepAlive, MaxResponseHeaderBytes: maxHeaderBytes,
	}
}

// Proxy chooses the proxy of a request; a nil URL means none.
type Proxy func(*http.Request) (*url.URL, error)

// Direct is the Proxy that never uses one.
func Direct(*http.Request) (*url.URL, error) { return nil, nil }

// ParseProxy reads a setting named proxy: empty for that of the environment, "none", or an http,
// https or socks5 URL. An allow-list applies to the proxy's address. Errors never repeat the text,
// which may contain a password.
func ParseProxy(text string) (Proxy, error) {
	switch text {
	case "":
		return egress.ProxyFromEnvironment, nil
	case "none":
		return Direct, nil
	}
	const hint = "write it like http://proxy.example.com:3128, or none"
	address, err := url.Parse(text)
	if err != nil || address.Hostname() == "" {
		return nil, invalid.Setting("proxy", hint, "expected a URL with a host")
	}
	if port, err := strconv.ParseUint(cmp.Or(address.Port(), "1"), 10, 16); err != nil || port == 0 {
		return nil, invalid.Setting("proxy", "use 1 to 65535", "the port is out of range")
	}
	switch address.Scheme {
	case "http", "https", "socks5", "socks5h":
		return http.ProxyURL(address), nil
	}
	return nil, invalid.Setting("proxy", hint, "expected http://, https:// or socks5://")
}

// MaxRetryAfter limits how long a server can make a client wait.
const MaxRetryAfter = time.Hour

// RetryAfter reads the Retry-After header as seconds or a date (RFC 9110, section 10.2.3). It is 0
// if the header is missing, malformed or in the past, and at most MaxRetryAfter.
func RetryAfter(header http.Header, now time.Time) time.Duration {
	text := header.Get("Retry-After")
	seconds, _ := strconv.ParseFloat(text, 64) // 0 unless it is a number
	if date, err := http.ParseTime(text); err == nil {
		seconds = date.Sub(now).Seconds()
	}
	if seconds > 0 {
		return time.Duration(min(seconds, MaxRetryAfter.Seconds()) * float64(time.Second))
	}
	return 0
}

// RateLimitReset reads the seconds in the header RateLimit-Reset, which PagerDuty sends instead of
// Retry-After. It is on every answer, so it counts only with the status 429.
func RateLimitReset(response *http.Response) time.Duration {
	seconds, err := strconv.ParseUint(response.Header.Get("RateLimit-Reset"), 10, 16) // other services put a Unix time there
	if err != nil || response.StatusCode != http.StatusTooManyRequests {
		return 0
	}
	return min(time.Duration(seconds)*time.Second, MaxRetryAfter)
}

// WithoutURL removes the URL, which may be secret, from the error of a request.
func WithoutURL(err error) error {
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return err
}
