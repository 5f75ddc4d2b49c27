package http

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/text/clip"
	"banyan/internal/text/secrettext"
	"banyan/model"
)

// exchange is the requests and responses of one poll, including redirects.
type exchange struct {
	device        *device
	cookies       *cookiejar.Jar // cookies of this poll only, so that every poll is a first visit
	authorization string         // answer to a digest challenge, for the next request

	names []string // the endpoints that were reached by name and without a proxy

	phases       phases
	latency      time.Duration
	secured      bool // the last response came over TLS
	answered     bool // the last request got a response
	status       int
	protocol     string
	redirects    int
	finalURL     string // the URL of the last response, without credentials and query
	redirectHost string // its host, unless that is the site's own
	bodyRead     bool   // the body was read without an error
	size         int64
	complete     bool   // the body was read to its end
	bodyChecked  bool   // the body was checked against expected or excluded text
	matches      bool   // it passed that check
	body         []byte // decompressed; nil unless it is needed for a check, a quote or values
}

// run sends the request, follows redirects, reads the body and checks the response.
func (x *exchange) run(ctx context.Context) error {
	o := &x.device.options
	began := time.Now()
	defer func() { x.latency = time.Since(began) }()
	x.cookies, _ = cookiejar.New(nil) // it never fails
	target := o.url
	method := o.method
	body := o.body
	for {
		response, done, err := x.sendAuthenticated(ctx, target, method, body)
		if err != nil {
			return x.explain(err)
		}
		next, err := x.redirectTarget(response, target)
		if next == nil && err == nil {
			err = x.finish(response)
			done()
			return err
		}
		_ = response.Body.Close()
		done()
		if err != nil {
			return err
		}
		x.redirects++
		if x.redirects > o.maxRedirects {
			return fmt.Errorf("there are more than %d redirects, the last one to %s", o.maxRedirects, displayURL(next))
		}
		method, body = afterRedirect(response.StatusCode, method, body)
		if ctx.Err() != nil {
			return x.explain(ctx.Err())
		}
		target = next
	}
}

// send sends one request. Call done after reading the response.
func (x *exchange) send(ctx context.Context, target *url.URL, method, body string) (response *http.Response, done func(), err error) {
	o := &x.device.options
	host := endpointOf(target)
	ctx = httptrace.WithClientTrace(ctx, x.phases.trace(host))
	request, err := http.NewRequestWithContext(ctx, method, target.String(), strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	if body == "" {
		request.Body = http.NoBody
		request.ContentLength = 0
		request.GetBody = nil
	}
	request.Header.Set("User-Agent", "banyan")
	request.Header.Set("Accept", "*/*") // some servers and firewalls refuse a request without one
	if x.device.values != nil {
		request.Header.Set("Accept", "application/json, */*;q=0.1")
		request.Header.Set("Cache-Control", "no-cache") // a cache would serve old values as new
	}
	maps.Copy(request.Header, o.headers)
	if sameOrigin(target, o.url) {
		maps.Copy(request.Header, o.secretHeaders)
		if o.username != "" {
			request.SetBasicAuth(o.username, o.password)
		}
		if name := request.Header.Get("Host"); name != "" {
			request.Host = name
		}
	}
	request.Header.Del("Host")
	for _, cookie := range x.cookies.Cookies(target) {
		request.AddCookie(cookie)
	}
	if x.authorization != "" {
		request.Header.Set("Authorization", x.authorization)
		x.authorization = ""
	}
	transport, done := x.device.transport(target, &x.phases)
	x.answered = false
	x.phases.setCertificate(devices.Certificate{})
	response, err = transport.RoundTrip(request)
	if err != nil {
		done()
		return nil, nil, err
	}
	x.answered = true
	x.noteName(request)
	x.status = response.StatusCode
	x.protocol = response.Proto
	x.finalURL = displayURL(target)
	x.redirectHost = otherHost(o.url, target)
	x.secured = response.TLS != nil
	x.cookies.SetCookies(target, response.Cookies())
	if o.keepAlive && sameOrigin(target, o.url) {
		if shown := x.phases.lastCertificate(); shown.Leaf != nil {
			x.device.connCertificate = shown
		}
		x.phases.setCertificate(x.device.connCertificate) // on a reused connection, the certificate from an earlier poll
	}
	return response, done, nil
}

// noteName adds a request's endpoint to names, unless it is an IP address or a proxy resolves it.
func (x *exchange) noteName(request *http.Request) {
	proxy, _ := x.device.options.proxy(request) // the request would have failed
	isName := net.ParseIP(request.URL.Hostname()) == nil
	if endpoint := endpointOf(request.URL); isName && proxy == nil && !slices.Contains(x.names, endpoint) {
		x.names = append(x.names, endpoint)
	}
}

// redirectTarget returns the target of a redirect that is to be followed, or nil.
func (x *exchange) redirectTarget(response *http.Response, from *url.URL) (*url.URL, error) {
	switch response.StatusCode {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
	default:
		return nil, nil
	}
	location := response.Header.Get("Location")
	if x.device.options.maxRedirects == 0 || location == "" {
		return nil, nil
	}
	next, err := from.Parse(location)
	isHTTP := err == nil && (next.Scheme == "http" || next.Scheme == "https")
	if !isHTTP || len(location) > maxURL || next.Hostname() == "" {
		return nil, fmt.Errorf("%s redirects to something that is not an HTTP URL", displayURL(from))
	}
	next.User, next.Fragment = nil, ""
	return next, nil
}

// afterRedirect returns the method and body to use after a redirect (RFC 9110, 15.4). As in browsers,
// POST becomes GET except for 307 and 308.
func afterRedirect(status int, method, body string) (string, string) {
	preservesMethod := status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect
	switch {
	case preservesMethod || method == "GET" || method == "HEAD":
		return method, body
	case status == http.StatusSeeOther || method == "POST":
		return "GET", ""
	}
	return method, body
}

// sameOrigin reports whether two URLs have the same scheme, host and port, and so may share
// secrets.
func sameOrigin(a, b *url.URL) bool {
	return a.Scheme == b.Scheme && strings.EqualFold(endpointOf(a), endpointOf(b))
}

// otherHost returns the host of a URL, or "" if that is the site's own. Adding or dropping www. or TLS
// does not make it another.
func otherHost(site, u *url.URL) string {
	plain := func(u *url.URL) string {
		host := strings.TrimSuffix(strings.TrimSuffix(u.Host, ":80"), ":443")
		return strings.TrimPrefix(strings.ToLower(host), "www.")
	}
	if plain(u) == plain(site) {
		return ""
	}
	return clip.Prefix(plain(u), maxErrorText)
}

// displayURL returns a URL without its credentials and query, which may be secret.
func displayURL(u *url.URL) string {
	bare := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	text := secrettext.Masked(bare.String())
	return text[:min(len(text), 1024)]
}

// finish reads the body, up to max_body, and checks the response.
func (x *exchange) finish(response *http.Response) error {
	o := &x.device.options
	defer response.Body.Close()
	var body bytes.Buffer
	target := io.Discard
	quoted := o.quotesPage(response)
	needed := o.checksBody() || x.device.values != nil || quoted
	if needed {
		target = &body
	}
	size, err := io.Copy(target, io.LimitReader(response.Body, o.maxBody))
	x.size = size
	// Do not wait to see whether anything follows max_body.
	reachedEnd := size < o.maxBody || response.ContentLength == size
	x.complete = err == nil && (reachedEnd || response.Request.Method == "HEAD")
	x.phases.bodyRead()
	if err != nil {
		return x.explain(err)
	}
	x.bodyRead = true
	contentType := response.Header.Get("Content-Type")
	var p page
	var hasExpected, hasExcluded bool
	if needed {
		text, whole := decompress(response, body.Bytes(), o.maxBody)
		x.bodyChecked = o.checksBody()
		x.body = text
		x.complete = x.complete && whole
		p = o.pageOf(text, contentType)
		hasExpected = o.matches(p)
		hasExcluded = o.hasExcluded(p)
	}
	mayHaveExcluded := o.excludes != "" && !x.complete || p.mayHide(o.excludes)
	mayHaveExpected := p.mayHide(o.contains) || o.pattern != nil && p.mayHide(o.pattern.String())
	x.matches = hasExpected && !hasExcluded && !mayHaveExcluded

	switch {
	case quoted:
		return fmt.Errorf("the status is %d %s%s", x.status, http.StatusText(x.status), o.excerpt(p.text, contentType))
	case !o.isExpected(x.status):
		return fmt.Errorf("the status is %d %s", x.status, http.StatusText(x.status))
	case !x.bodyChecked || x.matches:
		return nil
	case hasExcluded:
		return fmt.Errorf("the body contains %.100q", o.excludes)
	case x.complete && (hasExpected || mayHaveExpected):
		return errors.New("the body cannot be searched, because it cannot be decoded: check the setting encoding")
	case hasExpected:
		return fmt.Errorf("only the first %d bytes of the body were searched for the unwanted text: raise max_body", size)
	case !x.complete:
		return fmt.Errorf("the expected text is not in the first %d bytes of the body", size)
	}
	return fmt.Errorf("the expected text is not in the body of %d bytes", size)
}

// decompress returns up to limit bytes of the body, and whether that is all. Some servers compress a
// body without being asked.
func decompress(response *http.Response, body []byte, limit int64) (text []byte, whole bool) {
	if !strings.EqualFold(response.Header.Get("Content-Encoding"), "gzip") {
		return body, true
	}
	reader, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return body, true
	}
	text, err = io.ReadAll(io.LimitReader(reader, limit))
	return text, err == nil && int64(len(text)) < limit
}

// explain adds the current phase to the error of a failed exchange.
func (x *exchange) explain(err error) error {
	what := x.phases.current()
	var timeout net.Error
	if x.answered && errors.As(err, &timeout) && timeout.Timeout() {
		return model.Errorf(model.KindTimeout, "%s: timed out after the status %d and %d bytes of the body", what, x.status, x.size)
	}
	if x.answered && errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%s: the connection was cut after %d bytes of the body", what, x.size)
	}
	err = devices.NetworkError(what, err)
	if text := err.Error(); len(text) > maxErrorText && model.KindOf(err) == model.KindInternal {
		return errors.New(clip.Prefix(text, maxErrorText) + "...") // truncate, because the error quotes what the server sent
	}
	return err
}
